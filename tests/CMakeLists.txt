# One doctest executable for each folder that holds .cc files: tests/kernel becomes test_kernel, and
# `ctest -R kernel` runs it. A new file or folder needs no line here.
find_package(doctest 2.4 REQUIRED)

add_library(ballast_test_main OBJECT support/main.cc)
target_link_libraries(ballast_test_main PUBLIC ballast_flags doctest::doctest)
target_compile_options(ballast_test_main PRIVATE -O0)
target_compile_definitions(ballast_test_main PUBLIC DOCTEST_CONFIG_SUPER_FAST_ASSERTS
  BALLAST_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  BALLAST_EXECUTABLE="$<TARGET_FILE:ballast>")

file(GLOB BALLAST_TEST_FILES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/*/*.cc)
list(FILTER BALLAST_TEST_FILES EXCLUDE REGEX "^(support|bench)/")
foreach(file IN LISTS BALLAST_TEST_FILES)
  get_filename_component(folder ${file} DIRECTORY)
  if(NOT TARGET test_${folder})
    add_executable(test_${folder})
    list(APPEND folders ${folder})
    target_link_libraries(test_${folder} PRIVATE
      ballast_test_main ballast::simulator)
    # A test case that takes more than a few seconds is marked `* doctest::test_suite("long")`.
    add_test(NAME ${folder} COMMAND test_${folder} --test-suite-exclude=long)
  endif()
  file(STRINGS ${file} is_long REGEX "test_suite.\"long\"")
  if(is_long AND NOT TEST ${folder}_long)
    add_test(NAME ${folder}_long COMMAND test_${folder} --test-suite=long)
    set_tests_properties(${folder}_long PROPERTIES LABELS long)
  endif()
  target_sources(test_${folder} PRIVATE ${file})
endforeach()
# A folder is one translation unit: give a file whose names may clash a namespace of its own.
foreach(folder IN LISTS folders)
  ballast_compile(test_${folder} ballast_cold "_test[.]cc$")
endforeach()
# These tests have helpers whose names clash with those of the other algorithms.
ballast_take(BALLAST_TEST_FILES raft "^algorithms/raft_")
ballast_take(BALLAST_TEST_FILES balancing "^algorithms/(balanc|endpoint|policy)")
foreach(unit raft balancing)
  list(FILTER ${unit} EXCLUDE REGEX "${BALLAST_ALONE}")
  set_source_files_properties(${${unit}} PROPERTIES UNITY_GROUP ${unit})
endforeach()

# The default sweep finds every mutant that is not rare, and accuses no correct algorithm.
# scripts/nightly also looks for the rare ones.
if(NOT BALLAST_SANITIZE)
  add_test(NAME planted COMMAND ballast bugs run --trials 1 --up-to 1e5 --correct 1000000
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(planted PROPERTIES LABELS "heavy;long")
endif()

# Measurements: numbers, never a verdict. `cmake --build build/release --target bench` builds them.
add_custom_target(bench)
file(GLOB BALLAST_BENCH_FILES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bench/*.cc)
foreach(file IN LISTS BALLAST_BENCH_FILES)
  get_filename_component(name ${file} NAME_WE)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${file})
  target_compile_options(bench_${name} PRIVATE -O2)
  target_link_libraries(bench_${name} PRIVATE ballast::simulator ballast_flags)
  add_dependencies(bench bench_${name})
endforeach()

# The simulator with the benchmark of nodes that look like users' code, and its catalogue.
file(GLOB nodes CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} bench/nodes/*.cc)
file(READ bench/nodes/bugs.json text)
set(BALLAST_BUGS "    R\"json(${text})json\",\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS bench/nodes/bugs.json)
configure_file(${PROJECT_SOURCE_DIR}/algorithms/bugs.cc.in nodes_bugs.cc @ONLY)
ballast_add_simulator(ballast_nodes ${nodes} ${CMAKE_CURRENT_BINARY_DIR}/nodes_bugs.cc)
ballast_compile(ballast_nodes ballast_hot "/nodes/")
set_target_properties(ballast_nodes PROPERTIES EXCLUDE_FROM_ALL TRUE)
add_dependencies(bench ballast_nodes)

# --- Tests in scripts. Exit code 77 means skipped: a package is missing on this machine. ----------

function(ballast_script_test name)
  add_test(NAME ${name} COMMAND ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77
    # `ballast new` must not write into the user's own configuration.
    ENVIRONMENT XDG_CONFIG_HOME=${CMAKE_CURRENT_BINARY_DIR}/config)
endfunction()

ballast_script_test(fingerprints scripts/fingerprints $<TARGET_FILE:ballast>)
# A sweep in shards on real job engines: the merged result equals that of one process.
ballast_script_test(scale_parallel tests/scale/parallel_test.sh $<TARGET_FILE:ballast>)
ballast_script_test(scale_slurm tests/scale/slurm_test.sh $<TARGET_FILE:ballast>)

find_package(Python3 COMPONENTS Interpreter)
if(NOT Python3_FOUND)
  message(STATUS "No Python: its tests are left out (scripts/setup --test installs it)")
  return()
endif()

set(tidy ${Python3_EXECUTABLE} scripts/tidy.py)
ballast_script_test(tidy ${tidy})
ballast_script_test(tidy_rules ${tidy} --self-test)
set_tests_properties(tidy tidy_rules PROPERTIES LABELS source)
# Instrumented and unoptimised objects call functions that no source names.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT BALLAST_SANITIZE)
  ballast_script_test(tidy_symbols ${tidy} --symbols ${PROJECT_BINARY_DIR})
endif()

ballast_script_test(setup ${Python3_EXECUTABLE} -B tests/release/scripts_test.py)
set_tests_properties(setup PROPERTIES LABELS source)
ballast_script_test(release
  ${Python3_EXECUTABLE} -B tests/release/release_test.py ${PROJECT_BINARY_DIR})
ballast_script_test(workflows
  ${Python3_EXECUTABLE} -B tests/release/workflows_test.py $<TARGET_FILE:ballast>)
set_tests_properties(release workflows PROPERTIES LABELS "heavy;long")

ballast_script_test(contract
  ${Python3_EXECUTABLE} tests/protocol/contract_test.py ${CMAKE_CXX_COMPILER})
set_tests_properties(contract PROPERTIES LABELS "source;long")
ballast_script_test(schema
  ${Python3_EXECUTABLE} tests/support/validate_schema.py $<TARGET_FILE:ballast>)
ballast_script_test(command_line
  ${Python3_EXECUTABLE} tests/cli/command_line_test.py $<TARGET_FILE:ballast>)
ballast_script_test(inputs
  ${Python3_EXECUTABLE} tests/cli/input_test.py $<TARGET_FILE:ballast>)
ballast_script_test(notes
  ${Python3_EXECUTABLE} tests/cli/notes_test.py $<TARGET_FILE:ballast>)
ballast_script_test(recordings
  ${Python3_EXECUTABLE} tests/cli/recordings_test.py $<TARGET_FILE:ballast>)
ballast_script_test(outputs
  ${Python3_EXECUTABLE} tests/cli/output_test.py $<TARGET_FILE:ballast>)
ballast_script_test(untrusted
  ${Python3_EXECUTABLE} tests/cli/untrusted_test.py $<TARGET_FILE:ballast>)
ballast_script_test(verdicts
  ${Python3_EXECUTABLE} tests/cli/verdict_test.py $<TARGET_FILE:ballast>)
ballast_script_test(duties
  ${Python3_EXECUTABLE} tests/cli/duties_test.py $<TARGET_FILE:ballast>)
ballast_script_test(request_path
  ${Python3_EXECUTABLE} tests/cli/request_path_test.py $<TARGET_FILE:ballast>)
ballast_script_test(surface
  ${Python3_EXECUTABLE} tests/cli/surface_test.py $<TARGET_FILE:ballast>)
ballast_script_test(refusal
  ${Python3_EXECUTABLE} tests/cli/refusal_test.py $<TARGET_FILE:ballast>)
ballast_script_test(import
  ${Python3_EXECUTABLE} tests/cli/import_test.py $<TARGET_FILE:ballast>)
set(geography ${Python3_EXECUTABLE} tests/cli/geography_test.py $<TARGET_FILE:ballast>)
ballast_script_test(routes ${geography} Routes)
if(ballast_graphml_link)
  ballast_script_test(graphml ${geography} Graphml)
endif()
ballast_script_test(trace_changes
  ${Python3_EXECUTABLE} tests/cli/trace_test.py $<TARGET_FILE:ballast>)
ballast_script_test(findings
  ${Python3_EXECUTABLE} tests/cli/findings_test.py $<TARGET_FILE:ballast>)
ballast_script_test(names
  ${Python3_EXECUTABLE} tests/cli/names_test.py $<TARGET_FILE:ballast>)
ballast_script_test(sweeps
  ${Python3_EXECUTABLE} tests/cli/sweep_test.py $<TARGET_FILE:ballast>)
ballast_script_test(own_failure
  ${Python3_EXECUTABLE} tests/cli/own_failure_test.py $<TARGET_FILE:ballast>)
ballast_script_test(explain
  ${Python3_EXECUTABLE} tests/cli/explain_test.py $<TARGET_FILE:ballast>)
set(export_test ${Python3_EXECUTABLE} tests/cli/export_test.py $<TARGET_FILE:ballast>)
ballast_script_test(tracing ${export_test} Spans Paths)
ballast_script_test(openmetrics ${export_test} Metrics)
set(formats_test ${Python3_EXECUTABLE} tests/cli/formats_test.py $<TARGET_FILE:ballast>)
set(terminal_test ${Python3_EXECUTABLE} tests/cli/terminal_test.py $<TARGET_FILE:ballast>)
ballast_script_test(formats ${formats_test} Files)
ballast_script_test(format_consumers ${formats_test} Consumers)
ballast_script_test(terminal ${terminal_test} Texts)
ballast_script_test(shells ${terminal_test} Shells)
set_tests_properties(format_consumers shells PROPERTIES LABELS "heavy;long")
ballast_script_test(diagnosis
  ${Python3_EXECUTABLE} tests/cli/diagnose_test.py $<TARGET_FILE:ballast>)
ballast_script_test(two_phase_commit
  ${Python3_EXECUTABLE} tests/cli/two_phase_commit_test.py $<TARGET_FILE:ballast>)
ballast_script_test(compare
  ${Python3_EXECUTABLE} tests/cli/compare_test.py $<TARGET_FILE:ballast>)
set(curve_test ${Python3_EXECUTABLE} -B tests/cli/curve_test.py $<TARGET_FILE:ballast>)
ballast_script_test(curve ${curve_test} Curve)
ballast_script_test(fit ${curve_test} Fit)
ballast_script_test(check_history
  ${Python3_EXECUTABLE} tests/cli/check_test.py $<TARGET_FILE:ballast>)
ballast_script_test(foreign_histories
  ${Python3_EXECUTABLE} tests/cli/foreign_histories_test.py $<TARGET_FILE:ballast>)
ballast_script_test(programs
  ${Python3_EXECUTABLE} tests/external/program_test.py $<TARGET_FILE:ballast>)
ballast_script_test(senseless_answers
  ${Python3_EXECUTABLE} tests/external/senseless_test.py $<TARGET_FILE:ballast>)
# Sanitizers need more address space than this test allows.
set_tests_properties(senseless_answers PROPERTIES LABELS heavy)
ballast_script_test(program_schema
  ${Python3_EXECUTABLE} tests/external/schema_test.py $<TARGET_FILE:ballast>)
set(monitoring ${Python3_EXECUTABLE} tests/monitoring/runs_test.py $<TARGET_FILE:ballast>)
ballast_script_test(monitoring_runs ${monitoring} Runs)
if(ballast_yaml_link)
  ballast_script_test(monitoring_rule_files
    ${Python3_EXECUTABLE} tests/monitoring/rule_files_test.py $<TARGET_FILE:ballast>)
endif()
ballast_script_test(monitoring_promtool ${monitoring} Promtool)
set_tests_properties(monitoring_promtool PROPERTIES LABELS "heavy;long")
set(products ${Python3_EXECUTABLE} tests/products/products_test.py $<TARGET_FILE:ballast>)
ballast_script_test(products ${products})
ballast_script_test(products_real ${products} --real)
set_tests_properties(products_real PROPERTIES LABELS "heavy;long" RUN_SERIAL TRUE)
ballast_script_test(products_etcd
  ${Python3_EXECUTABLE} tests/products/etcd_test.py $<TARGET_FILE:ballast>)
ballast_script_test(nightly
  ${Python3_EXECUTABLE} tests/nightly/nightly_test.py $<TARGET_FILE:ballast>)
ballast_script_test(false_alarms_covers ${Python3_EXECUTABLE} scripts/false_alarms --cover --jobs 1
  --ballast $<TARGET_FILE:ballast> --out ${CMAKE_CURRENT_BINARY_DIR}/false_alarms)
set_tests_properties(nightly false_alarms_covers PROPERTIES LABELS heavy)
ballast_script_test(growth ${Python3_EXECUTABLE} tests/scale/growth_test.py $<TARGET_FILE:ballast>)
# Sanitizers need more address space than this test allows.
set_tests_properties(growth PROPERTIES LABELS heavy)
ballast_script_test(cases
  ${Python3_EXECUTABLE} tests/cases/cases_test.py $<TARGET_FILE:ballast>)
set(maelstrom ${Python3_EXECUTABLE} tests/maelstrom/maelstrom_test.py $<TARGET_FILE:ballast>
  ${CMAKE_CXX_COMPILER})
ballast_script_test(maelstrom ${maelstrom} Runs)
ballast_script_test(maelstrom_long ${maelstrom} Sweeps)
set_tests_properties(maelstrom_long PROPERTIES LABELS "heavy;long")
set(host ${Python3_EXECUTABLE} -B tests/host/host_test.py $<TARGET_FILE:ballast>
  ${CMAKE_CXX_COMPILER})
ballast_script_test(host ${host} Calls Files)
ballast_script_test(host_threads ${host} Threads)
ballast_script_test(host_repeats ${host} Repeats)
set_tests_properties(host_threads host_repeats PROPERTIES LABELS "heavy;long")
set(recovery ${Python3_EXECUTABLE} tests/recovery/recovery_test.py $<TARGET_FILE:ballast>)
ballast_script_test(recovery_runs ${recovery} Behaviour)
ballast_script_test(recovery_long ${recovery} Series)
set_tests_properties(recovery_long PROPERTIES LABELS "heavy;long")
set(platform ${Python3_EXECUTABLE} tests/story/platform_test.py $<TARGET_FILE:ballast>)
ballast_script_test(platform ${platform} Story)
ballast_script_test(platform_long ${platform} AnotherSeed Variations)
set_tests_properties(platform_long PROPERTIES LABELS "heavy;long")
ballast_script_test(data_path
  ${Python3_EXECUTABLE} tests/story/data_path_test.py $<TARGET_FILE:ballast>)
ballast_script_test(compositions ${Python3_EXECUTABLE} scripts/false_alarms --compositions
  --configurations 40 --jobs 1 --ballast $<TARGET_FILE:ballast>
  --out ${CMAKE_CURRENT_BINARY_DIR}/compositions)
set(inference ${Python3_EXECUTABLE} -B tests/inference/inference_test.py $<TARGET_FILE:ballast>)
ballast_script_test(inference ${inference} Behaviour)
ballast_script_test(inference_oracles ${inference} Oracles Measurements)
ballast_script_test(inference_long ${inference} Series)
set_tests_properties(inference_long PROPERTIES LABELS "heavy;long")
ballast_script_test(user_nodes
  ${Python3_EXECUTABLE} -B tests/bench/nodes/nodes_test.py $<TARGET_FILE:ballast_nodes>)
set_tests_properties(user_nodes PROPERTIES LABELS "heavy;long")
ballast_script_test(rafts ${Python3_EXECUTABLE} tests/external/rafts_test.py $<TARGET_FILE:ballast>)
set_tests_properties(rafts PROPERTIES LABELS "heavy;long")
# A browser checks the pages.
ballast_script_test(page
  ${Python3_EXECUTABLE} tests/cli/page_test.py $<TARGET_FILE:ballast>)
ballast_script_test(page_of_run
  ${Python3_EXECUTABLE} tests/page/browser_test.py $<TARGET_FILE:ballast> Pages)
ballast_script_test(page_modules tests/page/modules_test.sh $<TARGET_FILE:ballast>)

ballast_script_test(plots
  ${Python3_EXECUTABLE} tests/plots/plot_test.py $<TARGET_FILE:ballast>)
# The numbers of papers; in a build that is not optimised the elections take minutes.
ballast_script_test(paper_formulas ${Python3_EXECUTABLE} tests/paper/formulas_test.py)
ballast_script_test(paper_numbers
  ${Python3_EXECUTABLE} tests/paper/published_test.py $<TARGET_FILE:ballast>)

# These tests start many processes and wait: the lane with sanitizers leaves them out.
set_tests_properties(outputs sweeps PROPERTIES LABELS heavy)
set_tests_properties(page page_of_run plots scale_parallel scale_slurm paper_numbers
  PROPERTIES LABELS "heavy;long")

# Runs the commands in the documents, and compares their output. A new page of the guide joins the
# fast test. scripts/nightly runs the page on inference, which is the slowest.
set(run_blocks ${Python3_EXECUTABLE} tests/docs/run_blocks.py $<TARGET_FILE:ballast>)
file(GLOB pages CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/scenarios/guide/*.md)
list(REMOVE_ITEM pages scenarios/guide/inference.md)
foreach(page 2-sweep-in-ci 3-curves your-own-raft curves platform)
  list(REMOVE_ITEM pages scenarios/guide/${page}.md)
  ballast_script_test(guide_${page} ${run_blocks} scenarios/guide/${page}.md)
  set_tests_properties(guide_${page} PROPERTIES LABELS "heavy;long")
endforeach()
if(NOT ballast_yaml_link)
  set_tests_properties(guide_platform PROPERTIES DISABLED ON)
endif()
ballast_script_test(documents ${run_blocks} README.md ${pages})
ballast_script_test(capacity_page ${run_blocks} results/capacity.md)
set_tests_properties(capacity_page PROPERTIES LABELS "heavy;long")

# The files that `ballast new` writes.
set(starter_test ${Python3_EXECUTABLE} tests/external/starter_test.py $<TARGET_FILE:ballast>)
ballast_script_test(starter ${starter_test})
foreach(language go rust c javascript)
  ballast_script_test(starter_${language} ${starter_test} ${language})
  set_tests_properties(starter_${language} PROPERTIES LABELS "heavy;long")
endforeach()
set(threads_test
  ${Python3_EXECUTABLE} tests/external/threads_starter_test.py $<TARGET_FILE:ballast>)
ballast_script_test(starter_threads ${threads_test} Threads)
ballast_script_test(starter_kit ${threads_test} Kit)
set_tests_properties(starter_threads starter_kit PROPERTIES LABELS "heavy;long")

ballast_script_test(project
  ${Python3_EXECUTABLE} tests/project/project_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(project PROPERTIES LABELS "heavy;long")
set_tests_properties(project release PROPERTIES RESOURCE_LOCK installation)

# The node of `ballast new node --language cpp` is built into a second program, which sweeps it.
ballast_add_simulator(ballast_with_newcomer
  ${PROJECT_SOURCE_DIR}/sim/cli/starters/node/cpp/mynode.cc support/broken_algorithms.cc)
ballast_compile(ballast_with_newcomer ballast_cold "_test[.]cc$")
add_test(NAME starter_cpp WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  COMMAND ballast_with_newcomer sweep sim/cli/starters/node/cpp/mynode.json --seeds 1..1000
    --jobs 1 --corpus none --out ${CMAKE_CURRENT_BINARY_DIR}/starter_cpp)
ballast_script_test(broken_algorithm ${Python3_EXECUTABLE} tests/cli/broken_algorithm_test.py
  $<TARGET_FILE:ballast_with_newcomer>)

# These tests repeat the same code for very many events, and take minutes each with sanitizers.
# That build runs them in `scripts/test --builds`, and leaves out the two slowest.
set_tests_properties(oracles story scenario data_path compositions notes duties verdicts
  request_path products compare curve starter PROPERTIES LABELS repetitive)
set_tests_properties(documents inference_oracles PROPERTIES LABELS heavy)
