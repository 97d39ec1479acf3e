# Says which sources are compiled together, and which are barely optimised. All patterns are matched
# against paths from the top of the tree. sim/cmake/README.md gives the reasons.

# Cold code runs before or after a run: it reads options, starts runs, or explains their results.
# All other code is hot, and gets -O2. CMake allows only nine pairs of parentheses in a pattern.
set(ballast_cold_nemesis
  "/nemesis/baseline_runs[.]|/nemesis/profile[.]|/nemesis/random_faults[.]|/nemesis/variations[.]")
string(JOIN | ballast_cold_sources
  "^sim/(cli|command|curve|replay|scenario|stored|sweep|trials)/"
  ${ballast_cold_nemesis}
  "^sim/output/(files/|story/|page/page[.]cc$|grid_table[.]cc$|result[.]cc$|assertions[.]cc$)"
  "^sim/extensions/[a-z]+/(commands|compose|explanations|exports|import)/"
  "/observability/.*/(anomalies|critical_path|dependencies|formats)[.]cc$"
  "/observability/.*/(incident|overload|ranking|reruns)[.]cc$"
  "/extensions/programs/(groups|last_words|host/interfaces|host/place)[.]cc$"
  "/extensions/programs/host/stacks[.]cc$|/extensions/programs/host/unwinder[.]cc$"
  "/extensions/programs/servers/(first_start|machine_files|scenario|spec)[.]cc$"
  "^algorithms/.*/(config|mutants|notes|products|trace_files)[.]cc$"
  "^algorithms/monitoring/(parser|sources)[.]cc$")
# These files of a cold folder run for each request, or each line of a file, so they are hot.
set(ballast_hot_sources
  "^sim/scenario/(json|read_file|recording_(file|lines)|request_table|selection|table)[.]cc$")

# A folder is one translation unit, unless it is merged with others here. Each line has the name of
# a unit and the pattern of its sources, and the first line that matches counts. A unit never joins
# hot with cold code, or one part with another.
set(ballast_merged_units
  commands   "^sim/(cli/|command/|[a-z]+/commands/|[a-z]+/results/|trials/interval)"
  searches   "^sim/(curve|sweep|trials)/|${ballast_cold_nemesis}"
  nemesis    "^sim/nemesis/"
  output     "^sim/(output|replay)/"
  protocol   "^sim/protocol/"
  history    "^sim/history/"
  scenario   "^sim/scenario/"
  run        "^sim/(explain|run)/"
  algorithm  "^algorithms/"
  observers  "/observability/.*/(collector|details|spans|tracer)[.]cc$"
  extension  "${ballast_cold_sources}"
  # The tests of one unit are also one program.
  searches   "^tests/(curve|replay|sweep|trials)/"
  extensions "^tests/extensions/(observability|programs)/"
  algorithms_consensus_raft "^tests/algorithms/consensus/raft/")

# Sets `out` to the name of the unit of a source.
function(ballast_unit_of out path)
  set(rows ${ballast_merged_units})
  while(rows)
    list(POP_FRONT rows unit pattern)
    if(path MATCHES "${pattern}")
      set(${out} ${unit} PARENT_SCOPE)
      return()
    endif()
  endwhile()
  string(REGEX REPLACE "^[a-z]+/(.*)/[^/]*$" "\\1" folder ${path})
  string(MAKE_C_IDENTIFIER ${folder} unit)
  set(${out} ${unit} PARENT_SCOPE)
endfunction()
