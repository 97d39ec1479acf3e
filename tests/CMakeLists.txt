# Finds the tests. A new file or folder needs no line here; README.md explains the markers.
find_package(doctest 2.4 REQUIRED)
find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "No Python: only the tests in C++ run (scripts/setup --test installs it)")
endif()

# The names that a marker "needs=NAME" may ask for, and that this build lacks.
set(lacking ${ballast_absent_parts})
foreach(library yaml graphml)
  if(NOT ballast_${library}_link)
    list(APPEND lacking ${library})
  endif()
endforeach()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR BALLAST_SANITIZE)
  list(APPEND lacking release)
endif()
set(lacking_when_alone ${lacking} ${ballast_all_parts})
list(REMOVE_ITEM lacking_when_alone raft)

# --- Programs that tests and benchmarks use -------------------------------------------------------

add_library(ballast_test_main OBJECT support/main.cc)
target_link_libraries(ballast_test_main PUBLIC ballast_flags doctest::doctest)
target_compile_options(ballast_test_main PRIVATE -O0)
target_compile_definitions(ballast_test_main PUBLIC DOCTEST_CONFIG_SUPER_FAST_ASSERTS
  BALLAST_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# The node of `ballast new node --language cpp`, and algorithms that throw or loop.
ballast_add_simulator(ballast_with_newcomer
  ${PROJECT_SOURCE_DIR}/sim/cli/starters/node/cpp/mynode.cc support/broken_algorithms.cc)
ballast_compile(ballast_with_newcomer ballast_cold "_test[.]cc$")

# Measurements: numbers, never a verdict. `cmake --build build/release --target bench` builds them.
add_custom_target(bench)
file(GLOB benchmarks CONFIGURE_DEPENDS bench/*.cc)
foreach(file IN LISTS benchmarks)
  get_filename_component(name ${file} NAME_WE)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${file})
  target_compile_options(bench_${name} PRIVATE -O2)
  target_link_libraries(bench_${name} PRIVATE ballast::simulator ballast_flags)
  add_dependencies(bench bench_${name})
endforeach()

# The targets of libFuzzer. Other builds only compile them, so that the gate notices if they break.
file(GLOB readers CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} fuzz/*.cc)
add_custom_target(fuzzers)
foreach(file IN LISTS readers)
  get_filename_component(name ${file} NAME_WE)
  if(BALLAST_FUZZ)
    add_executable(fuzz_${name} EXCLUDE_FROM_ALL ${file})
    target_link_libraries(fuzz_${name} PRIVATE ballast::simulator -fsanitize=fuzzer)
  else()
    add_library(fuzz_${name} OBJECT EXCLUDE_FROM_ALL ${file})
  endif()
  ballast_compile(fuzz_${name} ballast_cold)
  add_dependencies(fuzzers fuzz_${name})
endforeach()

# The simulator with the benchmark of nodes that look like users' code, and its catalogue.
file(GLOB nodes CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} bench/nodes/*.cc)
ballast_register_bugs(nodes_bugs.cc tests/bench/nodes/bugs.json)
ballast_add_simulator(ballast_nodes ${nodes} ${CMAKE_CURRENT_BINARY_DIR}/nodes_bugs.cc)
ballast_compile(ballast_nodes ballast_hot "/nodes/")
set_target_properties(ballast_nodes PROPERTIES EXCLUDE_FROM_ALL TRUE)

# --- Adding one test ------------------------------------------------------------------------------

# Sets `out` to whether a simulator that lacks these parts can run the tests of a folder. The tests
# of a part need that part. The tests of the core need Raft. All other folders need every part.
function(ballast_can_test out folder)
  set(needed ${ballast_all_parts})
  string(REGEX MATCH "^[a-z]+" top ${folder})
  if(folder MATCHES "^algorithms/(common|example)"
      OR (IS_DIRECTORY ${PROJECT_SOURCE_DIR}/sim/${top} AND NOT top STREQUAL "cmake"))
    set(needed raft)
  endif()
  foreach(part IN LISTS ballast_all_parts)
    string(REGEX REPLACE "^sim/" "" mirror ${ballast_folder_${part}})
    if(folder MATCHES "^${mirror}(/|$)")
      set(needed ${part})
    endif()
  endforeach()
  set(${out} TRUE PARENT_SCOPE)
  foreach(part IN LISTS needed)
    if(part IN_LIST ARGN)
      set(${out} FALSE PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# Sets `out` to the words of the marker "Test: WORD..." in these files.
function(ballast_marker out)
  set(words "")
  foreach(file IN LISTS ARGN)
    file(STRINGS ${file} lines REGEX "^(#|//|<!--) Test: ")
    string(REGEX REPLACE "(#|//|<!--) Test: | -->" "" lines "${lines}")
    string(REPLACE " " ";" lines "${lines}")
    list(APPEND words ${lines})
  endforeach()
  foreach(word IN LISTS words)
    if(NOT word MATCHES "^(long|area|nightly|always|heavy|repetitive|serial)$"
        AND NOT word MATCHES "^(needs|lock|simulator)=")
      message(FATAL_ERROR "${ARGN}: \"Test: ${word}\" is no marker; see tests/README.md")
    endif()
  endforeach()
  set(${out} ${words} PARENT_SCOPE)
endfunction()

# Adds a test with the label of its folder. The target tests_FOLDER builds the programs of the
# folder's fast tests, and the target long_tests those of all others. Exit code 77 means skipped.
function(ballast_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 test "" "FOLDER;PROGRAM;TIER" "WORDS;LACKING;COMMAND")
  foreach(word IN LISTS test_WORDS)
    if(word MATCHES "^needs=(.*)" AND CMAKE_MATCH_1 IN_LIST test_LACKING)
      return()
    endif()
  endforeach()
  add_test(NAME ${name} COMMAND ${test_COMMAND} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set(labels ${test_WORDS})
  list(FILTER labels EXCLUDE REGEX =)
  list(JOIN test_LACKING , absent)
  set_property(TEST ${name} PROPERTY LABELS ${test_FOLDER} ${labels})
  set_property(TEST ${name} PROPERTY SKIP_RETURN_CODE 77)
  set_property(TEST ${name} PROPERTY ENVIRONMENT BALLAST_TIER=${test_TIER} BALLAST_ABSENT=${absent}
    BALLAST_COMPILER=${CMAKE_CXX_COMPILER} PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support
    # `ballast new` must not write into the user's own configuration.
    XDG_CONFIG_HOME=${CMAKE_CURRENT_BINARY_DIR}/config)
  if(serial IN_LIST test_WORDS)
    set_property(TEST ${name} PROPERTY RUN_SERIAL TRUE)
  endif()
  if("${test_WORDS}" MATCHES "lock=([a-z]+)")
    set_property(TEST ${name} PROPERTY RESOURCE_LOCK ${CMAKE_MATCH_1})
  endif()

  string(MAKE_C_IDENTIFIER tests_${test_FOLDER} target)
  if(NOT TARGET ${target})
    add_custom_target(${target})
    file(APPEND ${CMAKE_CURRENT_BINARY_DIR}/folders.txt "${test_FOLDER}\n")
  endif()
  if(long IN_LIST test_WORDS)
    set(target long_tests)
  endif()
  add_dependencies(${target} ${test_PROGRAM})
endfunction()
add_custom_target(long_tests)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/folders.txt "")  # for scripts/test

# A build with more parts also runs the core's fast tests on the core with Raft alone.
function(ballast_can_test_alone out folder)
  ballast_can_test(can ${folder} ${lacking_when_alone})
  if(ballast_parts STREQUAL "raft" OR NOT TARGET small_ballast OR BALLAST_SANITIZE)
    set(can FALSE)
  endif()
  set(${out} ${can} PARENT_SCOPE)
endfunction()

# --- C++: one doctest program for each folder -----------------------------------------------------

file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cc)
list(TRANSFORM files REPLACE "/[^/]*$" "" OUTPUT_VARIABLE folders)
list(REMOVE_DUPLICATES folders)
foreach(folder IN LISTS folders)
  ballast_can_test(can ${folder} ${lacking})
  if(NOT can)
    continue()
  endif()
  string(MAKE_C_IDENTIFIER test_${folder} program)
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${folder}/*.cc)
  # A folder is one translation unit: give a file whose names may clash a namespace of its own.
  add_library(${program}_objects OBJECT ${sources})
  target_link_libraries(${program}_objects PRIVATE ballast_test_main)
  ballast_compile(${program}_objects ballast_cold "_test[.]cc$")
  add_executable(${program} $<TARGET_OBJECTS:${program}_objects>)
  target_link_libraries(${program} PRIVATE ballast_test_main ballast::simulator)

  ballast_marker(words ${sources})
  set(usual FOLDER ${folder} LACKING ${lacking} PROGRAM ${program})
  ballast_add_test(${folder} ${usual} WORDS ${words} COMMAND ${program} --test-suite-exclude=long)
  foreach(source IN LISTS sources)
    file(STRINGS ${source} has_long REGEX "test_suite.\"long\"")
    if(has_long AND NOT TEST ${folder}:long)
      ballast_add_test(${folder}:long ${usual} WORDS long COMMAND ${program} --test-suite=long)
    endif()
  endforeach()

  ballast_can_test_alone(can ${folder})
  if(can)
    add_executable(${program}_alone EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}_objects>)
    target_link_libraries(${program}_alone PRIVATE ballast_test_main ballast_small_simulator)
    ballast_add_test(${folder}:alone FOLDER ${folder} PROGRAM ${program}_alone WORDS long
      COMMAND ${program}_alone --test-suite-exclude=long)
  endif()
endforeach()

if(NOT Python3_FOUND)
  return()
endif()

# --- Scripts: each gets the simulator as its argument ---------------------------------------------

file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py *_test.sh)
foreach(file IN LISTS files)
  get_filename_component(folder ${file} DIRECTORY)
  ballast_can_test(can ${folder} ${lacking})
  if(NOT can)
    continue()
  endif()
  string(REGEX REPLACE "_test[.](py|sh)$" ".\\1" name ${file})
  set(command tests/${file})
  if(file MATCHES "[.]py$")
    set(command ${Python3_EXECUTABLE} -B tests/${file})
  endif()
  ballast_marker(words ${file})
  set(program ballast)
  if("${words}" MATCHES "simulator=([a-z_]+)")
    set(program ${CMAKE_MATCH_1})
  endif()
  set(usual FOLDER ${folder} LACKING ${lacking} PROGRAM ${program}
    COMMAND ${command} $<TARGET_FILE:${program}>)
  ballast_add_test(${name} ${usual} TIER fast WORDS ${words})
  file(STRINGS ${file} has_long REGEX "@simulator[.]long")
  if(has_long)
    ballast_add_test(${name}:long ${usual} TIER long WORDS ${words} long)
  endif()

  ballast_can_test_alone(can ${folder})
  if(can AND program STREQUAL "ballast" AND NOT words MATCHES "long|area")
    ballast_add_test(${name}:alone FOLDER ${folder} PROGRAM small_ballast TIER fast
      WORDS ${words} long LACKING ${lacking_when_alone}
      COMMAND ${command} $<TARGET_FILE:small_ballast>)
  endif()
endforeach()

# --- Mutants: the default sweep finds each that is not rare, and accuses no correct algorithm -----

file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ../algorithms/bugs.json)
foreach(file IN LISTS files)
  get_filename_component(folder ${file} DIRECTORY)
  ballast_can_test(can ${folder} ${lacking})
  if(can)
    file(READ ../${file} text)
    string(REGEX MATCHALL "\"id\": \"[^\"]+" ids "${text}")
    list(TRANSFORM ids REPLACE ".*\"" "")
    ballast_add_test(${folder}:mutants FOLDER ${folder} PROGRAM ballast WORDS area
      COMMAND ballast bugs run ${ids} --trials 1 --up-to 1e5 --correct 1000000)
  endif()
endforeach()

# --- Documents: their commands print what they show -----------------------------------------------

file(GLOB files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ../README.md ../scenarios/guide/*.md ../results/*.md cli/wording/*.md)
foreach(file IN LISTS files)
  file(STRINGS ../${file} has_blocks REGEX "^```(console|json)")
  ballast_marker(words ../${file})
  if(has_blocks AND NOT ballast_absent_parts AND (words OR NOT file MATCHES "^results/"))
    ballast_add_test(${file} FOLDER scenarios/guide PROGRAM ballast WORDS ${words} heavy
      LACKING ${lacking}
      COMMAND ${Python3_EXECUTABLE} tests/scenarios/run_blocks.py $<TARGET_FILE:ballast> ${file})
  endif()
endforeach()
