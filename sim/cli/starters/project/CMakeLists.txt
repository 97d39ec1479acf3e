cmake_minimum_required(VERSION 4.4)
project(mynode LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Delete this line if you use modules.

# Use an installed Ballast (-DCMAKE_PREFIX_PATH=...), or build one from its source tree.
set(BALLAST_SOURCE_DIR "" CACHE PATH "A checkout of Ballast; empty to use the installed package")
if(BALLAST_SOURCE_DIR)
  add_subdirectory(${BALLAST_SOURCE_DIR} ballast)
else()
  find_package(ballast 0.5 REQUIRED)
endif()

ballast_add_simulator(mynode_sim mynode.cc)
# With this, `replay --gdb` finds your handlers and shows their lines.
target_compile_options(mynode_sim PRIVATE -g)

# Each seed draws its own crashes, partitions, slow disks and clock errors.
# The sweep first replays the failures that you have kept in tests/corpus of this folder.
enable_testing()
add_test(NAME sweep WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  COMMAND mynode_sim sweep mynode.json --out ${PROJECT_BINARY_DIR}/sweep)
