# find_package(ballast) reads this file. See sim/cmake/README.md in Ballast's source tree.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
include(${CMAKE_CURRENT_LIST_DIR}/ballast-targets.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/add_simulator.cmake)
