# Builds preload.c and writes its bytes to preload_image.cc, so that every simulator carries the
# library within itself. The library runs inside other people's programs, and must not get the
# build's flags, such as sanitizers.
set(library ${CMAKE_CURRENT_BINARY_DIR}/preload.so)
separate_arguments(driver UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")  # as in CXX="ccache g++"
if(EMSCRIPTEN)
  set(bytes 00)  # a browser starts no program
else()
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${driver} -x c -std=gnu11 -O1
    -Wall -Wextra -U_FORTIFY_SOURCE -I${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_LIST_DIR}/preload.c
    -shared -fPIC -s -Wl,-z,initfirst -nodefaultlibs -lc -ldl -o ${library}
    COMMAND_ERROR_IS_FATAL ANY)
  file(READ ${library} bytes HEX)
endif()
string(REGEX REPLACE "(..)" "0x\\1," bytes ${bytes})
file(CONFIGURE OUTPUT preload_image.cc CONTENT "namespace ballast::maelstrom {
extern const unsigned char preload_image[] = {${bytes}};
extern const unsigned preload_size = sizeof preload_image;
}\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_LIST_DIR}/preload.c ${CMAKE_CURRENT_LIST_DIR}/control.h)
