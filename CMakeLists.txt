cmake_minimum_required(VERSION 4.4)
project(ballast VERSION 0.5.0 LANGUAGES CXX)

# conda-forge has no cross compiler of version 16.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16
    AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "Ballast needs g++ 16 or later, but ${CMAKE_CXX_COMPILER} is version "
    "${CMAKE_CXX_COMPILER_VERSION}. See scenarios/guide/how-to/install.md.")
endif()

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo" FORCE)
endif()
# A warning of a compiler that CI does not use must not stop a user's build.
set(strict OFF)
if("${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)[.]")
  set(strict ${PROJECT_IS_TOP_LEVEL})
endif()
option(BALLAST_WERROR "Treat warnings as errors" ${strict})
set(BALLAST_SANITIZE "" CACHE STRING "The sanitizers to build with, as in address,undefined")
option(BALLAST_FUZZ "Instrument the simulator for libFuzzer; needs clang and BALLAST_SANITIZE" OFF)
option(BALLAST_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
set(BALLAST_PARTS all CACHE STRING
  "The extensions and algorithms to build beside the core, as in raft;balancing;programs")
option(BALLAST_EDITED_ALONE "Compile each file that differs from Git's HEAD alone" OFF)
option(BALLAST_CCACHE "Use ccache if it is installed" OFF)

# These are plain variables, so that they do not reach a project that calls add_subdirectory().
# NDEBUG concerns third-party headers only: SIM_ASSERT is always on.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
add_compile_options($<$<CONFIG:>:-O2>)
if(BALLAST_CCACHE)
  find_program(BALLAST_CCACHE_PROGRAM ccache)
  if(BALLAST_CCACHE_PROGRAM)
    # Without this setting, ccache passes over every file that uses a precompiled header.
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_SLOPPINESS=pch_defines,time_macros ${BALLAST_CCACHE_PROGRAM})
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
  endif()
endif()
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and a scan prevents unity builds.

find_package(Threads REQUIRED)
find_package(Boost 1.74 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(CLI11 2.1 REQUIRED)
include(sim/cmake/optional.cmake)

# Everything that reaches the files of users. Determinism forbids fused multiply-add.
add_library(ballast_contract INTERFACE)
target_compile_features(ballast_contract INTERFACE cxx_std_23)
target_compile_options(ballast_contract INTERFACE -ffp-contract=off)
if(NOT PROJECT_IS_TOP_LEVEL)
  set(hide_warnings SYSTEM)
endif()
target_include_directories(ballast_contract ${hide_warnings} INTERFACE
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)

# The flags of our own files. -fno-tree-slp-vectorize avoids store-forwarding stalls when small
# structs are copied.
add_library(ballast_flags INTERFACE)
target_link_libraries(ballast_flags INTERFACE ballast_contract)
target_compile_options(ballast_flags INTERFACE
  -fno-tree-slp-vectorize -Wall -Wextra -Wpedantic -Wconversion -Wshadow
  # __FILE__ names a place in the source tree, so that a compiler cache serves every clone.
  -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=
  $<$<BOOL:${BALLAST_WERROR}>:-Werror>
  # GCC sees uninitialised values in the standard library that are not there. It also accuses
  # functions that take a temporary and return a reference to something else.
  "$<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized;-Wno-dangling-reference>"
  # GCC collects its garbage only above 512 MB, which saves time and changes no code.
  $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)
if(BALLAST_SANITIZE)
  if(NOT BALLAST_SANITIZE MATCHES "^[a-z,-]+$")
    message(FATAL_ERROR "BALLAST_SANITIZE is ${BALLAST_SANITIZE}; expected names, such as address")
  endif()
  target_compile_options(ballast_flags INTERFACE -fsanitize=${BALLAST_SANITIZE}
    -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(ballast_contract INTERFACE -fsanitize=${BALLAST_SANITIZE})
endif()
if(BALLAST_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Debug")
  target_compile_definitions(ballast_flags INTERFACE _GLIBCXX_ASSERTIONS)
endif()

# The largest translation unit needs 1.6 GB, so Ninja must not start more than the memory holds.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_UNITY_BUILD)
  cmake_host_system_information(RESULT megabytes QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR compilers "${megabytes} / 1600")
  if(compilers LESS 1)
    set(compilers 1)
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS ballast_compilers=${compilers})
  set(CMAKE_JOB_POOL_COMPILE ballast_compilers)
endif()

# Both linkers are several times as fast as the default one.
include(CheckLinkerFlag)
foreach(linker lld gold)
  check_linker_flag(CXX -fuse-ld=${linker} BALLAST_HAS_${linker})
  if(BALLAST_HAS_${linker})
    target_link_options(ballast_flags INTERFACE -fuse-ld=${linker})
    break()
  endif()
endforeach()

# Precompiles a header for the targets that name `library` in ballast_compile.
function(ballast_precompile library header)
  file(CONFIGURE OUTPUT ${library}.cc CONTENT "")
  add_library(${library} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${library}.cc)
  set_target_properties(${library} PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(${library} PUBLIC ballast_flags)
  target_precompile_headers(${library} PRIVATE ${header} ${ARGN})
endfunction()
ballast_precompile(ballast_hot sim/protocol/precompiled.h)
ballast_precompile(ballast_cold sim/protocol/precompiled.h <filesystem> <fstream> <chrono>)
# GCC compiles -Og about as fast as -O0, and the code runs much faster.
target_compile_options(ballast_cold PUBLIC $<IF:$<CONFIG:Debug>,-O0,-Og>)
if(BALLAST_FUZZ)
  foreach(kind ballast_hot ballast_cold)
    target_compile_options(${kind} PUBLIC -fsanitize=fuzzer-no-link
      -fsanitize-coverage-allowlist=${PROJECT_SOURCE_DIR}/tests/fuzz/instrumented.txt)
  endforeach()
endif()

include(sim/cmake/units.cmake)
set(edited "")
if(BALLAST_EDITED_ALONE)
  execute_process(COMMAND git diff --name-only --relative HEAD OUTPUT_VARIABLE edited
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  string(REPLACE "\n" ";" edited "${edited}")
endif()

# ballast_compile(TARGET KIND [PATTERN]) compiles a target as ballast_hot (-O2) or as ballast_cold
# (barely optimised). The files whose paths match the pattern join their translation unit of
# sim/cmake/units.cmake; other files are compiled alone.
function(ballast_compile target kind)
  target_link_libraries(${target} PRIVATE ${kind})
  target_precompile_headers(${target} REUSE_FROM ${kind})
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources EXCLUDE REGEX "^/")
  if(ARGN)
    list(FILTER sources INCLUDE REGEX "${ARGN}")
  endif()
  foreach(source IN LISTS sources)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${source})
    if(NOT path IN_LIST edited)
      ballast_unit_of(unit ${path})
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${unit})
    endif()
  endforeach()
endfunction()

# ballast_take(FROM TO PATTERN) moves the paths that match a pattern from one list to another.
function(ballast_take from to pattern)
  set(taken ${${from}})
  list(FILTER taken INCLUDE REGEX ${pattern})
  list(FILTER ${from} EXCLUDE REGEX ${pattern})
  set(${from} ${${from}} PARENT_SCOPE)
  set(${to} ${taken} PARENT_SCOPE)
endfunction()

include(sim/cmake/parts.cmake)
add_subdirectory(sim)
add_subdirectory(algorithms)

if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
  set(CMAKE_CXX_ARCHIVE_FINISH "")  # ar has written the index; ranlib would copy the archive again
endif()
ballast_objects_of(objects chosen ${ballast_parts} added)
add_library(ballast_archive STATIC ${objects})

# The whole archive, because the linker would drop the files that only register themselves.
add_library(ballast_simulator INTERFACE)
target_link_libraries(ballast_simulator INTERFACE
  -Wl,--whole-archive ballast_archive -Wl,--no-whole-archive ballast_contract Threads::Threads
  ${ballast_yaml_link} ${ballast_graphml_link} ${ballast_re2_link})

if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
  target_link_options(ballast_contract INTERFACE LINKER:--build-id)  # See build_digest().
endif()

add_library(ballast_main STATIC sim/cli/main.cc)
target_link_libraries(ballast_main PRIVATE ballast_contract)

foreach(name contract archive simulator main)
  add_library(ballast::${name} ALIAS ballast_${name})
  set_target_properties(ballast_${name} PROPERTIES EXPORT_NAME ${name})
endforeach()

include(sim/cmake/add_simulator.cmake)
ballast_add_simulator(ballast)
target_link_libraries(ballast PRIVATE ballast_flags)

# The core with Raft, from the same objects. scripts/ballast builds this program first, and the
# tests use it to see that the core needs no other part.
if(PROJECT_IS_TOP_LEVEL AND "raft" IN_LIST ballast_parts)
  ballast_objects_of(objects small raft)
  add_library(ballast_small_simulator INTERFACE)
  target_sources(ballast_small_simulator INTERFACE ${objects})
  target_link_libraries(ballast_small_simulator INTERFACE ballast_flags Threads::Threads
    ${ballast_yaml_link} ${ballast_graphml_link})
  add_executable(small_ballast sim/cli/main.cc)
  target_link_libraries(small_ballast PRIVATE ballast_small_simulator)
endif()

if(PROJECT_IS_TOP_LEVEL)
  include(sim/cmake/install.cmake)
  include(sim/cmake/package.cmake)
endif()

if(BALLAST_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
