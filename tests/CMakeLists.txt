# Finds the tests. A new file or folder needs no line here; README.md explains the markers.
find_package(doctest 2.4 REQUIRED)
find_package(Python3 COMPONENTS Interpreter)
# The distribution's pytest comes first, because it sees the modules that scripts/setup installs.
find_program(BALLAST_PYTEST NAMES pytest-3 pytest)
if(NOT Python3_FOUND OR NOT BALLAST_PYTEST)
  message(STATUS "No pytest: only the tests in C++ run (scripts/setup --test installs it)")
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

add_library(ballast_doctest INTERFACE)
target_link_libraries(ballast_doctest INTERFACE ballast_flags doctest::doctest)
target_compile_definitions(ballast_doctest INTERFACE DOCTEST_CONFIG_SUPER_FAST_ASSERTS
  BALLAST_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

add_library(ballast_test_main OBJECT support/main.cc support/golden.cc)
target_link_libraries(ballast_test_main PUBLIC ballast_doctest)
target_compile_options(ballast_test_main PRIVATE -O0)

# Tests are compiled like cold code, but with more precompiled headers. Clang takes much longer for
# -Og than for -O0, which a test does not repay.
ballast_precompile(ballast_tests support/precompiled.h)
target_link_libraries(ballast_tests PUBLIC ballast_doctest)
target_compile_options(ballast_tests PUBLIC
  $<IF:$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>,-Og,-O0>)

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

# The targets of libFuzzer. Other builds only compile them, so that `scripts/test --long`
# notices if they break.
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
    if(NOT word MATCHES "^(gate|area|long|nightly|always|heavy|serial)$"
        AND NOT word MATCHES "^(needs|lock|simulator)=")
      message(FATAL_ERROR "${ARGN}: \"Test: ${word}\" is no marker; see tests/README.md")
    endif()
  endforeach()
  set(${out} ${words} PARENT_SCOPE)
endfunction()

# Sets `out` to the markers in the `pytestmark` of a Python file, in the same form:
# pytest.mark.needs("yaml") becomes needs=yaml. pytest itself refuses unknown markers.
function(ballast_pytest_marker out file)
  file(READ ${file} text)
  string(REGEX MATCH "\npytestmark = [^\n]*(\n +[^\n]*)*" assignment "${text}")
  string(REGEX REPLACE "[(]\"([a-z_]+)\"" "=\\1" assignment "${assignment}")
  string(REGEX MATCHALL
    "mark[.](gate|area|long|nightly|heavy|serial|(needs|lock|simulator)=[a-z_]+)"
    words "${assignment}")
  list(TRANSFORM words REPLACE "^mark[.]" "")
  set(${out} ${words} PARENT_SCOPE)
endfunction()

# Adds a test with the label of its folder. Exit code 77 means skipped. The targets gate_tests,
# long_tests and nightly_tests build the programs of these lanes. The target tests_FOLDER builds
# those of a folder's tests, apart from the nightly ones.
function(ballast_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 test "" "FOLDER;PROGRAM" "WORDS;LACKING;ENVIRONMENT;COMMAND")
  foreach(word IN LISTS test_WORDS)
    if(word MATCHES "^needs=(.*)" AND CMAKE_MATCH_1 IN_LIST test_LACKING)
      return()
    endif()
  endforeach()
  list(POP_FRONT test_COMMAND program)
  if(TARGET ${program})
    set(program $<TARGET_FILE:${program}>)
  endif()
  add_test(NAME ${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    COMMAND tests/support/record_cpu.sh ${CMAKE_CURRENT_BINARY_DIR}/cpu ${name}
      ${program} ${test_COMMAND})
  set(labels ${test_WORDS})
  list(FILTER labels EXCLUDE REGEX =)
  list(JOIN test_LACKING , absent)
  set_property(TEST ${name} PROPERTY LABELS ${test_FOLDER} ${labels})
  set_property(TEST ${name} PROPERTY SKIP_RETURN_CODE 77)
  set_property(TEST ${name} PROPERTY ENVIRONMENT ${test_ENVIRONMENT} BALLAST_ABSENT=${absent}
    BALLAST_COMPILER=${CMAKE_CXX_COMPILER} PYTHONDONTWRITEBYTECODE=1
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
  if(NOT nightly IN_LIST test_WORDS)
    add_dependencies(${target} ${test_PROGRAM})
  endif()
  if("${test_WORDS}" MATCHES "(^|;)(gate|long|nightly)(;|$)")
    add_dependencies(${CMAKE_MATCH_2}_tests ${test_PROGRAM})
  endif()
endfunction()
add_custom_target(gate_tests)
add_custom_target(long_tests)
add_custom_target(nightly_tests)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/folders.txt "")  # for scripts/test

# At night, a build with more parts repeats the core's tests on the core with Raft alone.
function(ballast_can_test_alone out folder)
  ballast_can_test(can ${folder} ${lacking_when_alone})
  if(ballast_parts STREQUAL "raft" OR NOT TARGET small_ballast OR BALLAST_SANITIZE)
    set(can FALSE)
  endif()
  set(${out} ${can} PARENT_SCOPE)
endfunction()

# --- C++: one doctest program for each unit -------------------------------------------------------

file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cc)
list(TRANSFORM files REPLACE "/[^/]*$" "" OUTPUT_VARIABLE folders)
list(REMOVE_DUPLICATES folders)
set(programs "")
foreach(folder IN LISTS folders)
  ballast_can_test(can ${folder} ${lacking})
  if(NOT can)
    continue()
  endif()
  ballast_unit_of(unit tests/${folder}/)
  set(program test_${unit})
  if(NOT TARGET ${program})
    list(APPEND programs ${program})
    add_library(${program}_objects OBJECT)
    add_executable(${program} $<TARGET_OBJECTS:${program}_objects>)
    target_link_libraries(${program} PRIVATE ballast_test_main ballast::simulator)
  endif()
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${folder}/*.cc)
  set_property(TARGET ${program}_objects APPEND PROPERTY SOURCES ${sources})

  # The program may also hold the cases of other folders.
  set(own_cases --source-file=tests/${folder}/* --source-file-exclude=tests/${folder}/*/*)
  ballast_marker(words ${sources})
  set(usual FOLDER ${folder} LACKING ${lacking} PROGRAM ${program} COMMAND ${program} ${own_cases})
  ballast_add_test(${folder} WORDS ${words} ${usual} --test-suite-exclude=long)
  foreach(source IN LISTS sources)
    file(STRINGS ${source} has_long REGEX "test_suite.\"long\"")
    if(has_long AND NOT TEST ${folder}:long)
      ballast_add_test(${folder}:long WORDS long ${usual} --test-suite=long)
    endif()
  endforeach()

  ballast_can_test_alone(can ${folder})
  if(can)
    if(NOT TARGET ${program}_alone)
      add_executable(${program}_alone EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${program}_objects>)
      target_link_libraries(${program}_alone PRIVATE ballast_test_main ballast_small_simulator)
    endif()
    ballast_add_test(${folder}:alone FOLDER ${folder} PROGRAM ${program}_alone WORDS nightly alone
      COMMAND ${program}_alone ${own_cases} --test-suite-exclude=long)
  endif()
endforeach()
# A program is one translation unit: give a file whose names may clash a namespace of its own.
foreach(program IN LISTS programs)
  ballast_compile(${program}_objects ballast_tests "_test[.]cc$")
endforeach()

if(NOT Python3_FOUND OR NOT BALLAST_PYTEST)
  return()
endif()

# --- Python and shell -----------------------------------------------------------------------------

# Adds a Python file as one test for each lane that it has; conftest.py assigns its cases to the
# lanes. The steps of the night start pytest themselves for the lane `nightly`.
function(ballast_add_pytest name file words)
  set(lane_of_file fast)
  if("${words}" MATCHES "(^|;)(gate|area|long|nightly)(;|$)")
    set(lane_of_file ${CMAKE_MATCH_2})
    list(REMOVE_ITEM words ${lane_of_file})
  endif()
  foreach(lane fast gate area long)
    set(usual ${ARGN} WORDS ${words} ${lane} ENVIRONMENT BALLAST_BINARY=$<TARGET_FILE:ballast>
      COMMAND ${BALLAST_PYTEST} -q tests/${file} --lane ${lane})
    file(STRINGS ${file} is_mentioned REGEX "pytest[.]mark[.]${lane}")
    if(lane STREQUAL lane_of_file)
      ballast_add_test(${name} ${usual})
    elseif(is_mentioned)
      ballast_add_test(${name}:${lane} ${usual})
    endif()
  endforeach()
endfunction()

file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py *_test.sh)
foreach(file IN LISTS files)
  get_filename_component(folder ${file} DIRECTORY)
  ballast_can_test(can ${folder} ${lacking})
  if(NOT can)
    continue()
  endif()
  string(REGEX REPLACE "_test[.](py|sh)$" ".\\1" name ${file})
  if(file MATCHES "[.]py$")
    ballast_pytest_marker(words ${file})
  else()
    ballast_marker(words ${file})
  endif()
  set(program ballast)
  if("${words}" MATCHES "simulator=([a-z_]+)")
    set(program ${CMAKE_MATCH_1})
  endif()
  set(usual FOLDER ${folder} LACKING ${lacking} PROGRAM ${program})
  if(file MATCHES "[.]py$")
    ballast_add_pytest(${name} ${file} "${words}" ${usual})
    set(alone ENVIRONMENT BALLAST_BINARY=$<TARGET_FILE:small_ballast>
      COMMAND ${BALLAST_PYTEST} -q tests/${file} --lane fast --lane gate --lane area)
  else()
    ballast_add_test(${name} ${usual} WORDS ${words}
      COMMAND tests/${file} $<TARGET_FILE:${program}>)
    set(alone COMMAND tests/${file} $<TARGET_FILE:small_ballast>)
  endif()

  ballast_can_test_alone(can ${folder})
  if(can AND program STREQUAL "ballast" AND NOT words MATCHES "long|nightly")
    ballast_add_test(${name}:alone FOLDER ${folder} PROGRAM small_ballast
      WORDS ${words} nightly alone LACKING ${lacking_when_alone} ${alone})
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
    ballast_add_test(${folder}:mutants FOLDER ${folder} PROGRAM ballast WORDS area heavy
      COMMAND ballast bugs run ${ids} --trials 1 --up-to 1e5 --correct 1000000)
  endif()
endforeach()

# --- Documents: their commands print what they show -----------------------------------------------

file(GLOB files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ../README.md ../scenarios/guide/*/*.md ../results/*.md cli/wording/*.md)
foreach(file IN LISTS files)
  file(STRINGS ../${file} has_blocks REGEX "^```(console|json)")
  ballast_marker(words ../${file})
  if(has_blocks AND NOT ballast_absent_parts AND (words OR NOT file MATCHES "^results/"))
    if(file MATCHES "^scenarios/guide/" AND NOT words MATCHES "area|long|nightly")
      list(APPEND words gate)
    endif()
    ballast_add_test(${file} FOLDER scenarios/guide PROGRAM ballast WORDS ${words} heavy
      LACKING ${lacking}
      COMMAND ${Python3_EXECUTABLE} tests/scenarios/run_blocks.py $<TARGET_FILE:ballast> ${file})
  endif()
endforeach()
