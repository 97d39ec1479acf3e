# Every .cc file and every bugs.json below this folder is built in: a new one needs no line here.
# sim/cmake/parts.cmake lists the areas that can be left out.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
ballast_leave_out(sources algorithms/ ${ballast_absent_parts})

# A shipped part is one translation unit. In any other folder each file is compiled alone, so that
# its names clash with none.
foreach(part IN LISTS ballast_parts)
  if(ballast_folder_${part} MATCHES "^algorithms/(.*)")
    ballast_take(sources own ^${CMAKE_MATCH_1}/)
    ballast_add_objects(${part} . ${own})
  endif()
endforeach()
ballast_take(sources shared "^(common|example)/|^consensus/[^/]*$")
ballast_add_objects(algorithms ^common/ ${shared})
# The files that users have added may need any part, so the small program has none of them.
ballast_add_objects(added ^$ ${sources})
