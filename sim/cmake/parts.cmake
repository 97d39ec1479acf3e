# The parts of Ballast: the extensions, the shipped areas of algorithms/, and each consensus
# algorithm. BALLAST_PARTS chooses among them. All other code is always built: the core,
# algorithms/common, the examples, and the folders that users add.
#
#   ballast_all_parts     every part of this tree
#   ballast_parts         the chosen parts, and the parts whose headers they include
#   ballast_folder_PART   the folder of a part
set(ballast_shipped_areas balancing detection locks monitoring placement recovery replication
  consensus/epaxos consensus/fast_paxos consensus/multi_paxos consensus/paxos consensus/raft
  consensus/viewstamped_replication)
list(TRANSFORM ballast_shipped_areas PREPEND algorithms/)
file(GLOB extensions CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} sim/extensions/*)
set(ballast_all_parts "")
foreach(folder IN LISTS ballast_shipped_areas extensions)
  if(IS_DIRECTORY ${PROJECT_SOURCE_DIR}/${folder})
    get_filename_component(part ${folder} NAME)
    list(APPEND ballast_all_parts ${part})
    set(ballast_folder_${part} ${folder})
  endif()
endforeach()

# Sets `out` to the first group of the pattern in each line of a part's code that matches it.
function(ballast_find_in out part pattern)
  set(folder ${PROJECT_SOURCE_DIR}/${ballast_folder_${part}})
  file(GLOB_RECURSE files ${folder}/*.h ${folder}/*.cc)
  set(found "")
  foreach(file IN LISTS files)
    file(STRINGS ${file} lines REGEX ${pattern})
    foreach(line IN LISTS lines)
      string(REGEX MATCH ${pattern} line "${line}")
      list(APPEND found ${CMAKE_MATCH_1})
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES found)
  set(${out} ${found} PARENT_SCOPE)
endfunction()

set(ballast_parts ${BALLAST_PARTS})
if(BALLAST_PARTS STREQUAL "all")
  set(ballast_parts ${ballast_all_parts})
else()
  foreach(part IN LISTS BALLAST_PARTS)
    if(NOT part IN_LIST ballast_all_parts)
      list(JOIN ballast_all_parts ";" known)
      message(FATAL_ERROR "BALLAST_PARTS has \"${part}\"; expected all, or some of ${known}")
    endif()
    ballast_find_in(included ${part} "^#include \"[a-z]+/[a-z]+/([a-z_]+)/")
    foreach(other IN LISTS included)
      if(other IN_LIST ballast_all_parts)
        list(APPEND ballast_parts ${other})
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES ballast_parts)
endif()

if(NOT "programs" IN_LIST ballast_parts)
  set(ballast_re2_link "")
elseif(NOT ballast_re2_link)
  set(problem "The part programs needs RE2; on Debian and Ubuntu: apt install libre2-dev")
  if(NOT BALLAST_PARTS STREQUAL "all")
    message(FATAL_ERROR "${problem}")
  endif()
  message(WARNING "${problem}. This build cannot run programs or real servers.")
  list(REMOVE_ITEM ballast_parts programs)
endif()

# Removes from a list of paths those below the folders of the given parts. `from` is the folder
# that the paths start in.
function(ballast_leave_out list from)
  set(paths ${${list}})
  foreach(part IN LISTS ARGN)
    if(ballast_folder_${part} MATCHES "^${from}(.*)")
      list(FILTER paths EXCLUDE REGEX "^${CMAKE_MATCH_1}/")
    endif()
  endforeach()
  set(${list} ${paths} PARENT_SCOPE)
endfunction()
set(ballast_absent_parts ${ballast_all_parts})
list(REMOVE_ITEM ballast_absent_parts "" ${ballast_parts})

# Compiles the hot sources as the objects ballast_NAME, and the cold ones as ballast_NAME_cold. For
# `unity_pattern`, see ballast_compile.
function(ballast_add_objects name unity_pattern)
  set(hot "")
  set(cold "")
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${source})
    if(path MATCHES "${ballast_cold_sources}" AND NOT path MATCHES "${ballast_hot_sources}")
      list(APPEND cold ${source})
    else()
      list(APPEND hot ${source})
    endif()
  endforeach()
  if(hot)
    add_library(ballast_${name} OBJECT ${hot})
    ballast_compile(ballast_${name} ballast_hot ${unity_pattern})
  endif()
  if(cold)
    add_library(ballast_${name}_cold OBJECT ${cold})
    ballast_compile(ballast_${name}_cold ballast_cold ${unity_pattern})
  endif()
endfunction()

# Generates a source that registers catalogues of mutants, given from the top of the tree.
function(ballast_register_bugs source)
  set(BALLAST_BUGS "")
  list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE catalogues)
  foreach(catalogue IN LISTS catalogues)
    file(READ ${catalogue} text)
    string(APPEND BALLAST_BUGS "    register_bugs(R\"json(${text})json\");\n")
  endforeach()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${catalogues})
  configure_file(${PROJECT_SOURCE_DIR}/algorithms/bugs.cc.in ${source} @ONLY)
endfunction()

# Sets `out` to the objects of a simulator with the given parts; "added" stands for the folders that
# users have added. Two objects are generated: the catalogues of mutants, and the words by which an
# error names a part that is left out.
function(ballast_objects_of out name)
  set(absent ${ballast_all_parts})
  list(REMOVE_ITEM absent "" ${ARGN})
  set(BALLAST_ABSENT "")
  foreach(part IN LISTS absent)
    ballast_find_in(names ${part} "[ .]name = \"([a-z_0-9]+)\"")
    ballast_find_in(commands ${part} "^CommandSpec ([a-z]+)_spec")
    string(JOIN " " words ${names} ${commands} ${part})
    string(APPEND BALLAST_ABSENT "      {\"${part}\", \" ${words} \"},\n")
  endforeach()

  file(GLOB_RECURSE catalogues CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
    algorithms/bugs.json)
  ballast_leave_out(catalogues "" ${absent})
  if(NOT added IN_LIST ARGN)
    list(FILTER catalogues INCLUDE REGEX "^algorithms/(consensus|example)/")
  endif()
  ballast_register_bugs(${name}_bugs.cc ${catalogues})
  configure_file(sim/base/absent_parts.cc.in ${name}_absent.cc @ONLY)
  add_library(ballast_${name}_tables OBJECT
    ${PROJECT_BINARY_DIR}/${name}_bugs.cc ${PROJECT_BINARY_DIR}/${name}_absent.cc)
  ballast_compile(ballast_${name}_tables ballast_cold)

  # The optimised objects come first, because the linker keeps the first copy of an inline function.
  set(objects "")
  foreach(suffix "" _cold)
    foreach(part sim algorithms ${ARGN})
      if(TARGET ballast_${part}${suffix})
        list(APPEND objects $<TARGET_OBJECTS:ballast_${part}${suffix}>)
      endif()
    endforeach()
  endforeach()
  set(${out} ${objects} $<TARGET_OBJECTS:ballast_${name}_tables> PARENT_SCOPE)
endfunction()
