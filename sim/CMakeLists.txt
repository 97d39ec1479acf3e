# Text files that are built in; see base/embedded.h.
file(GLOB_RECURSE embedded CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  cli/jobs/* cli/shells/*
  fault/profiles/*.json
  report/page/*.css report/page/*.html report/page/*.js
  foreign/starters/*.json
  foreign/starters/*.c foreign/starters/*.go foreign/starters/*.mjs
  foreign/starters/*.py foreign/starters/*.rs)
list(SORT embedded)
set(BALLAST_EMBEDDED "")
foreach(path IN LISTS embedded)
  file(READ ${path} text)
  string(APPEND BALLAST_EMBEDDED "    {\"sim/${path}\", R\"embedded(${text})embedded\"sv},\n")
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${embedded})
configure_file(base/embedded.cc.in embedded.cc @ONLY)

file(GLOB_RECURSE hot CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
list(REMOVE_ITEM hot cli/main.cc)

# Code that reads options, writes text or waits, unless it works for every event or seed.
ballast_take(hot for_every_event "^report/(trace|series|recording|page/packed_trace)[.]")
ballast_take(hot for_every_seed "^scenario/json[.]" "^explore/random_faults[.]")
ballast_take(hot cold "^(scenario|explore|report|cli|history/explanations)/" "maelstrom"
  "^base/(json_schema|type_info|problems|distribution_json)[.]" "^(fault|load)/.*_json[.]"
  "^foreign/(program|child|last_words)[.]" "^run/watchdog[.]")

# Code that does most of its work a few times in each run, or only after a violation.
ballast_take(hot warm "^fault/" "^kernel/(topology|world_building)[.]"
  "^run/(build|core|figures|outcome|stall|check_.*)[.]" "^base/(read|parse|json_parser)[.]"
  "^history/.*reasons?[.]" "^load/script[.]"
  "^protocol/(register|checker|mutant|sentence)[.]")

# The event loop, the histograms and the checks get most passes of the optimiser.
ballast_take(hot kernel "^(kernel|measure|load|run|history|check|protocol/tracking)/")
add_library(ballast_kernel OBJECT ${kernel} ${for_every_event})
ballast_compile(ballast_kernel ballast_hot "^(history)/" "^()")
set_target_properties(ballast_kernel PROPERTIES BALLAST_TIGHT_LOOPS ON)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  # Newer versions reject a header that was precompiled with other passes.
  set_target_properties(ballast_kernel PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()

add_library(ballast_sim OBJECT ${hot})
ballast_compile(ballast_sim ballast_hot "^()")

add_library(ballast_sim_warm OBJECT ${warm} ${for_every_seed})
ballast_compile(ballast_sim_warm ballast_warm "^()")
target_link_libraries(ballast_sim_warm PRIVATE Boost::headers nlohmann_json::nlohmann_json)

include(foreign/maelstrom/preload.cmake)
add_library(ballast_sim_cold OBJECT ${cold} ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc
  ${CMAKE_CURRENT_BINARY_DIR}/preload_image.cc)
ballast_compile(ballast_sim_cold ballast_cold "^()(cli|report|explore)/" "^()")
target_link_libraries(ballast_sim_cold PRIVATE CLI11::CLI11)
target_compile_definitions(ballast_sim_cold PRIVATE BALLAST_VERSION="${PROJECT_VERSION}")
