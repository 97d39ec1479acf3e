# The rules of `cmake --install`: the program, the scenarios with the guide, and the package for
# find_package(ballast).
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(CMAKE_INSTALL_MESSAGE NEVER)
install(CODE "message(STATUS \"Installing Ballast in \${CMAKE_INSTALL_PREFIX}\")")
set(headers ${CMAKE_INSTALL_INCLUDEDIR}/ballast)
set(shared ${CMAKE_INSTALL_DATADIR}/ballast)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/ballast)

install(TARGETS ballast)
install(TARGETS ballast_contract ballast_archive ballast_simulator ballast_main
  EXPORT ballast-targets INCLUDES DESTINATION ${headers})
install(EXPORT ballast-targets NAMESPACE ballast:: DESTINATION ${package})
install(FILES ${ballast_copied_libraries} DESTINATION ${CMAKE_INSTALL_LIBDIR}/ballast)

# An algorithm includes the contract. A policy also includes the interface of the balancer.
install(DIRECTORY sim/base sim/protocol DESTINATION ${headers}/sim FILES_MATCHING PATTERN *.h)
install(DIRECTORY algorithms/balancing DESTINATION ${headers}/algorithms FILES_MATCHING
  REGEX "/(policy|candidates|load_report|prompt)[.]h$"
  REGEX "/balancing/(checks|policies)$" EXCLUDE)
install(FILES algorithms/common/hashing.h DESTINATION ${headers}/algorithms/common)

# The scenarios in external/ need programs that only the source tree can build.
install(DIRECTORY scenarios DESTINATION ${shared} PATTERN external EXCLUDE)
install(FILES sim/cmake/add_simulator.cmake DESTINATION ${shared}/sim/cmake)
install(FILES .github/actions/sweep/action.yml DESTINATION ${shared}/action)
install(PROGRAMS .github/actions/sweep/toolchain DESTINATION ${shared}/action)

set(staged ${PROJECT_BINARY_DIR}/package)
configure_package_config_file(sim/cmake/ballast-config.cmake.in ${staged}/ballast-config.cmake
  INSTALL_DESTINATION ${package} PATH_VARS shared)
write_basic_package_version_file(${staged}/ballast-config-version.cmake
  COMPATIBILITY SameMajorVersion)
install(FILES ${staged}/ballast-config.cmake ${staged}/ballast-config-version.cmake
  DESTINATION ${package})

# The program prints its own manual page and completions, so it must be able to run here.
function(ballast_install_output name destination arguments)
  install(CODE "
    file(REMOVE \"${staged}/${name}\")  # an earlier installation may have run as root
    execute_process(COMMAND \"$<TARGET_FILE:ballast>\" ${arguments}
      OUTPUT_FILE \"${staged}/${name}\" COMMAND_ERROR_IS_FATAL ANY)")
  install(FILES ${staged}/${name} DESTINATION ${destination})
endfunction()
if(NOT CMAKE_CROSSCOMPILING)
  set(share ${CMAKE_INSTALL_DATADIR})
  ballast_install_output(ballast.1 ${CMAKE_INSTALL_MANDIR}/man1 man)
  ballast_install_output(ballast ${share}/bash-completion/completions "completion bash")
  ballast_install_output(_ballast ${share}/zsh/site-functions "completion zsh")
  ballast_install_output(ballast.fish ${share}/fish/vendor_completions.d "completion fish")
endif()
