# Builds the command line with Emscripten, as ballast.js and ballast.wasm. See README.md.

# The dependencies are headers only, so those of the host serve. The compiler must search them after
# Emscripten's C library.
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE BOTH)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE BOTH)
list(APPEND CMAKE_PREFIX_PATH /usr)
list(APPEND CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES /usr/include)
add_compile_options(-idirafter/usr/include -fwasm-exceptions -mbulk-memory -msign-ext
  "SHELL:-Xclang -include -Xclang ${CMAKE_CURRENT_LIST_DIR}/libcxx13.h")

# The objects are optimised already; a higher level would also run wasm-opt over the whole program.
add_link_options(-O1 -fwasm-exceptions -Wl,--strip-all -sWASM_BIGINT -sASSERTIONS=0
  -sMODULARIZE -sEXPORT_NAME=createBallast -sENVIRONMENT=worker -sDYNAMIC_EXECUTION=0
  -sINVOKE_RUN=0 -sEXPORTED_RUNTIME_METHODS=FS,callMain
  -sTOTAL_STACK=8MB -sINITIAL_MEMORY=64MB -sALLOW_MEMORY_GROWTH
  --js-library=${CMAKE_CURRENT_LIST_DIR}/processes.js)
