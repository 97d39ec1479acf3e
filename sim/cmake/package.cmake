# The rules of `cpack`: a .tar.gz and a .deb. Releases are built on Debian 12, whose packages
# provide the notices below. tests/cmake checks both files.
if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux" OR NOT CMAKE_BUILD_TYPE STREQUAL "Release"
    OR BALLAST_SANITIZE)
  return()
endif()

# With its own libstdc++, the program needs only glibc 2.34, as its sources do, and libgcc_s.
# - A static libgcc would need glibc 2.35.
# - Unused code of libstdc++ needs glibc 2.36. The default linker drops that need; gold keeps it.
# - glibc stays shared, because its licence has terms for programs that contain it.
# At a fixed address the program needs no relocation, which would be a third of its start.
set(portable -static-libstdc++ -Wl,--gc-sections -fuse-ld=bfd -no-pie)
check_linker_flag(CXX "${portable}" BALLAST_HAS_STATIC_LIBSTDCXX)
if(BALLAST_HAS_STATIC_LIBSTDCXX)
  target_link_libraries(ballast PRIVATE ${portable})  # these follow the options of ballast_flags
endif()

# The notices of the libraries whose code the program contains.
function(ballast_install_notice library debian_package)
  install(FILES /usr/share/doc/${debian_package}/copyright OPTIONAL
    DESTINATION ${CMAKE_INSTALL_DOCDIR}/notices RENAME ${library}.txt)
endfunction()
ballast_install_notice(boost libboost${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev)
ballast_install_notice(cli11 libcli11-dev)
ballast_install_notice(libstdc++ libstdc++6)
ballast_install_notice(nlohmann-json nlohmann-json3-dev)
ballast_install_notice(re2 libre2-dev)
ballast_install_notice(yaml-cpp libyaml-cpp-dev)

set(CPACK_GENERATOR TGZ DEB)
set(CPACK_SOURCE_GENERATOR "")
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_FILE_NAME ballast-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_PACKAGE_CONTACT "Ballast's maintainers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "deterministic simulator for distributed systems")
set(CPACK_PACKAGE_DESCRIPTION
  "Ballast runs consensus algorithms and load balancers in a simulated world.
The guide begins at /usr/share/ballast/scenarios/guide/README.md.")
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/debian_layout.cmake)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "python3, python3-matplotlib")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "cmake (>= 4.4), g++ (>= 4:16)")
include(CPack)
