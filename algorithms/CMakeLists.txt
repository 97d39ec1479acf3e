# Every .cc file and every bugs.json below this folder is built in: a new one needs no line here.
file(GLOB_RECURSE hot CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cc)
file(GLOB_RECURSE catalogues CONFIGURE_DEPENDS bugs.json)

set(BALLAST_BUGS "")
foreach(catalogue ${catalogues})
  file(READ ${catalogue} text)
  string(APPEND BALLAST_BUGS "    R\"json(${text})json\",\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${catalogue})
endforeach()
configure_file(bugs.cc.in bugs.cc @ONLY)

# Files with these names take no part in the events of a correct algorithm, and are not optimised.
set(cold ${hot})
list(FILTER cold INCLUDE REGEX "/(mutants|config|monitoring/parser)[.]cc$")
list(REMOVE_ITEM hot ${cold})

# The services around consensus are optimised for size, which saves a quarter of their compile time.
set(services "detection|replication|placement|locks|monitoring|recovery")
set(warm ${hot})
list(FILTER warm INCLUDE REGEX "^(${services})/")
list(REMOVE_ITEM hot ${warm})

# The shipped algorithms are compiled in units of a few seconds each. In any other folder each
# file is compiled alone, so that its names clash with none.
set(shipped "(consensus/[a-z_]+|balancing|${services})")
add_library(ballast_algorithms OBJECT ${hot})
ballast_compile(ballast_algorithms ballast_hot
  "^(balancing/policies)/[a-k]" "^(balancing/policies)/[l-p]" "^(balancing/policies)/"
  "^${shipped}/(.*/)?checks/" "^consensus/(raft|epaxos|multi_paxos)/register"
  "^consensus/(raft)/(clients|membership|snapshot)" "^${shipped}/")
add_library(ballast_algorithms_warm OBJECT ${warm})
ballast_compile(ballast_algorithms_warm ballast_warm "^${shipped}/(.*/)?checks/" "^${shipped}/")
add_library(ballast_algorithms_cold OBJECT ${cold} ${CMAKE_CURRENT_BINARY_DIR}/bugs.cc)
ballast_compile(ballast_algorithms_cold ballast_cold "^${shipped}/")
