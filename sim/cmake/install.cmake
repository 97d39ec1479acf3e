# The rules of `cmake --install`: the program, and the package for find_package(ballast).
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(headers ${CMAKE_INSTALL_INCLUDEDIR}/ballast)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/ballast)

install(TARGETS ballast)
install(TARGETS ballast_contract ballast_archive ballast_simulator ballast_main
  EXPORT ballast-targets INCLUDES DESTINATION ${headers})
install(EXPORT ballast-targets NAMESPACE ballast:: DESTINATION ${package})

# An algorithm includes the contract. A policy also includes the interface of the balancer.
install(DIRECTORY sim/base sim/protocol DESTINATION ${headers}/sim FILES_MATCHING PATTERN *.h)
install(DIRECTORY algorithms/balancing DESTINATION ${headers}/algorithms FILES_MATCHING
  REGEX "/(policy|candidates|load_report|hashing)[.]h$" REGEX "/balancing/(checks|policies)$" EXCLUDE)

write_basic_package_version_file(ballast-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES sim/cmake/ballast-config.cmake sim/cmake/add_simulator.cmake
  ${PROJECT_BINARY_DIR}/ballast-config-version.cmake DESTINATION ${package})
