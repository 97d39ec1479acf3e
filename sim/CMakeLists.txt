# Text files that are built in; see base/embedded.h.
file(GLOB_RECURSE embedded CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  cli/shells/* cli/starters/* extensions/programs/starters/* extensions/programs/host/*.py
  extensions/histories/*.css extensions/histories/*.js
  curve/page/*.css curve/page/*.js
  nemesis/profiles/*.json
  output/page/*.css output/page/*.html output/page/*.js
  replay/commands/*.py
  scenario/hardware/*.json scenario/regions/*.csv
  sweep/jobs/*)
ballast_leave_out(embedded sim/ ${ballast_absent_parts})
list(FILTER embedded EXCLUDE REGEX "__pycache__|/README[.]md$")
list(TRANSFORM embedded PREPEND sim/)
file(GLOB plots CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/scripts/plots/*.py)
list(APPEND embedded ${plots} scenarios/guide/reference/glossary.md)
list(SORT embedded)
include(cmake/origin.cmake)
ballast_action_of(action ${PROJECT_SOURCE_DIR})
set(BALLAST_EMBEDDED "    {\"github_action\", \"${action}\"sv},\n")
foreach(path IN LISTS embedded)
  file(READ ../${path} text)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../${path})
  string(APPEND BALLAST_EMBEDDED "    {\"${path}\", R\"embedded(${text})embedded\"sv},\n")
endforeach()
configure_file(base/embedded.cc.in embedded.cc @ONLY)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
list(FILTER sources EXCLUDE REGEX "^cli/main[.]cc$|/starters/")
ballast_leave_out(sources sim/ ${ballast_absent_parts})

foreach(part IN LISTS ballast_parts)
  if(ballast_folder_${part} MATCHES "^sim/(.*)")
    ballast_take(sources own ^${CMAKE_MATCH_1}/)
    ballast_add_objects(${part} . ${own})
  endif()
endforeach()
if(TARGET ballast_programs)
  include(extensions/programs/host/images.cmake)
  target_sources(ballast_programs_cold PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/images.cc)
  target_include_directories(ballast_programs SYSTEM PRIVATE ${BALLAST_RE2_HEADERS})
  target_compile_definitions(ballast_programs PRIVATE BALLAST_VERSION="${PROJECT_VERSION}")
endif()

ballast_add_objects(sim . ${sources})
target_link_libraries(ballast_sim PRIVATE Boost::headers nlohmann_json::nlohmann_json)
target_compile_definitions(ballast_sim_cold PRIVATE BALLAST_VERSION="${PROJECT_VERSION}")
target_sources(ballast_sim_cold PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
target_link_libraries(ballast_sim_cold PRIVATE CLI11::CLI11)
if(ballast_yaml_link)
  target_include_directories(ballast_sim_cold SYSTEM PRIVATE ${BALLAST_YAML_HEADERS})
  set_source_files_properties(scenario/yaml.cc PROPERTIES COMPILE_DEFINITIONS BALLAST_HAS_YAML)
endif()
if(ballast_graphml_link)
  target_link_libraries(ballast_sim_cold PRIVATE Boost::headers)
  set_property(SOURCE scenario/graphml.cc PROPERTY COMPILE_DEFINITIONS BALLAST_HAS_GRAPHML)
endif()
