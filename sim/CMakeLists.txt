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

# Code that reads options or writes text is not optimised, unless it runs for every event or seed.
set(cold ${hot})
set(of_text "^(scenario|explore|report|cli|history/explanations)/"
  "^base/(json_schema|type_info|problems|distribution_json)[.]" "^(fault|load)/.*_json[.]"
  "^foreign/program[.]" "maelstrom")
set(for_every_seed "^scenario/(scenario|json)[.]" "^explore/(random_faults|interval|compare)[.]"
  "^report/(trace|series|recording|page/packed_trace)[.]")
list(JOIN of_text "|" of_text)
list(JOIN for_every_seed "|" for_every_seed)
list(FILTER cold INCLUDE REGEX ${of_text})
list(FILTER cold EXCLUDE REGEX ${for_every_seed})
list(REMOVE_ITEM hot ${cold})

# The event loop, the histograms and the checks of histories gain from every pass of the optimiser.
set(kernel ${hot})
list(FILTER kernel INCLUDE REGEX "^(kernel|measure|load|run|history)/")
list(REMOVE_ITEM hot ${kernel})
add_library(ballast_kernel OBJECT ${kernel})
ballast_compile(ballast_kernel ballast_hot "^([a-z]+)/")
target_link_libraries(ballast_kernel PRIVATE Boost::headers)
set_target_properties(ballast_kernel PROPERTIES BALLAST_ALL_PASSES ON)

add_library(ballast_sim OBJECT ${hot})
ballast_compile(ballast_sim ballast_hot
  "^()(scenario|explore|report)/" "^()(protocol|check)/" "^([a-z]+)/")
target_link_libraries(ballast_sim PRIVATE nlohmann_json::nlohmann_json)

include(foreign/maelstrom/preload.cmake)
add_library(ballast_sim_cold OBJECT ${cold} ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc
  ${CMAKE_CURRENT_BINARY_DIR}/preload_image.cc)
ballast_compile(ballast_sim_cold ballast_cold "(maelstrom)"
  "^()(base|fault|load|foreign|scenario|history)/" "^()")
target_link_libraries(ballast_sim_cold PRIVATE CLI11::CLI11)
target_compile_definitions(ballast_sim_cold PRIVATE BALLAST_VERSION="${PROJECT_VERSION}")
