# Builds the code that runs inside other people's programs, and writes its bytes to images.cc, so
# that every simulator carries it within itself. That code must not get the build's flags, such as
# sanitizers. An image that this system cannot use is empty.
set(from ${CMAKE_CURRENT_LIST_DIR})
set(to ${CMAKE_CURRENT_BINARY_DIR}/images)
file(MAKE_DIRECTORY ${to})
file(GLOB runtime CONFIGURE_DEPENDS ${from}/runtime/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${runtime} ${from}/preload.c ${from}/shim.c ${from}/voidstar.c ${from}/bare_call.c
  ${from}/runner.c ${from}/control.h)
separate_arguments(driver UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")  # as in CXX="ccache g++"

function(ballast_compile_c)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${driver} -x c -std=gnu23 -O2 -Wall -Wextra
    -Wno-unused-parameter -U_FORTIFY_SOURCE -D_GNU_SOURCE -I${PROJECT_SOURCE_DIR} -I. ${ARGN}
    WORKING_DIRECTORY ${to} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

ballast_compile_c(${from}/preload.c -shared -fPIC -s -Wl,-z,initfirst -nodefaultlibs -lc -ldl
  -o preload)
set(built preload)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # The host runs between two instructions of the guest, so it must not touch vector registers.
  set(bare -nostdlib -ffreestanding -fno-stack-protector -fcf-protection=none -fno-strict-aliasing
    -fno-asynchronous-unwind-tables -mgeneral-regs-only -s)
  ballast_compile_c(${bare} ${from}/shim.c -shared -fPIC -o shim)
  ballast_compile_c(${bare} ${from}/shim.c -DBALLAST_LAUNCHER -shared -fPIC -o launcher)
  ballast_compile_c(${bare} ${from}/voidstar.c -shared -fPIC -o voidstar -Wl,-soname,libvoidstar.so)
  ballast_compile_c(${bare} ${from}/runner.c -static -o runner -Wl,-z,noexecstack)
  ballast_compile_c(${bare} ${from}/runtime/vdso.c -shared -fPIC -o vdso.so
    -Wl,-T,${from}/runtime/vdso.lds,--hash-style=sysv,--build-id=none,-soname,linux-vdso.so.1)

  ballast_compile_c(-E -dM -include sys/syscall.h /dev/null -o macros.txt)
  file(STRINGS ${to}/macros.txt names REGEX "^#define __NR_[a-z0-9_]+ [0-9]+$")
  list(TRANSFORM names REPLACE "#define __NR_([^ ]+) (.*)" "[\\2] = \"\\1\",\n")
  file(WRITE ${to}/call_names.h ${names})

  # The host lies far from the addresses at which guests expect to find room.
  list(FILTER runtime INCLUDE REGEX "[.]c$")
  list(FILTER runtime EXCLUDE REGEX "/vdso[.]c$")
  list(TRANSFORM runtime PREPEND "-xc;")  # g++ applies the option to one file only
  ballast_compile_c(${bare} ${runtime} -fPIE -fvisibility=hidden -static -o host
    -Wl,-Ttext-segment=0x7e9000000000,--no-relax,-z,noexecstack)
  list(APPEND built shim launcher host voidstar runner)
endif()

set(text "#include \"sim/extensions/programs/host/images.h\"\nnamespace ballast::external {\n")
foreach(name preload shim launcher host voidstar runner)
  set(bytes "")
  if(name IN_LIST built)
    file(READ ${to}/${name} bytes HEX)
  endif()
  string(LENGTH "${bytes}" digits)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  string(APPEND text "static const unsigned char ${name}[] = {${bytes}0};\n"
    "const std::span<const unsigned char> ${name}_image{${name}, ${digits} / 2};\n")
endforeach()
file(CONFIGURE OUTPUT images.cc CONTENT "${text}}\n")
