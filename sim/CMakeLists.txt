# Text files that are built in; see base/embedded.h.
file(GLOB_RECURSE embedded CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  base/renamed.tsv
  cli/jobs/* cli/shells/* cli/starters/*
  fault/profiles/*.json
  scenario/hardware/*.json scenario/regions/*.csv
  report/page/*.css report/page/*.html report/page/*.js)
list(FILTER embedded EXCLUDE REGEX "__pycache__|/README[.]md$")
list(TRANSFORM embedded PREPEND sim/)
file(GLOB plots CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/scripts/plots/*.py)
list(APPEND embedded ${plots} scenarios/guide/glossary.md)
list(SORT embedded)
set(BALLAST_EMBEDDED "")
foreach(path IN LISTS embedded)
  file(READ ../${path} text)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../${path})
  string(APPEND BALLAST_EMBEDDED "    {\"${path}\", R\"embedded(${text})embedded\"sv},\n")
endforeach()
configure_file(base/embedded.cc.in embedded.cc @ONLY)

file(GLOB_RECURSE hot CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
list(FILTER hot EXCLUDE REGEX "^cli/(main[.]cc$|starters/)")

# These folders only read options and write text, before or after a run.
ballast_take(hot cold "^(cli|import|report/sweep|report/exports|history/explanations)/")
ballast_take(hot readers "^scenario/(yaml|graphml)[.]cc$")

add_library(ballast_sim OBJECT ${hot})
ballast_compile(ballast_sim ballast_hot)
target_link_libraries(ballast_sim PRIVATE Boost::headers nlohmann_json::nlohmann_json)
target_compile_definitions(ballast_sim PRIVATE BALLAST_VERSION="${PROJECT_VERSION}")

include(external/host/images.cmake)
add_library(ballast_sim_cold OBJECT ${cold} ${readers} ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc
  ${CMAKE_CURRENT_BINARY_DIR}/images.cc)
ballast_compile(ballast_sim_cold ballast_cold)
target_link_libraries(ballast_sim_cold PRIVATE CLI11::CLI11)
if(ballast_yaml_link)
  target_include_directories(ballast_sim_cold SYSTEM PRIVATE ${BALLAST_YAML_HEADERS})
  set_source_files_properties(scenario/yaml.cc PROPERTIES COMPILE_DEFINITIONS BALLAST_HAS_YAML)
endif()
if(ballast_graphml_link)
  target_link_libraries(ballast_sim_cold PRIVATE Boost::headers)
  set_property(SOURCE scenario/graphml.cc PROPERTY COMPILE_DEFINITIONS BALLAST_HAS_GRAPHML)
endif()
