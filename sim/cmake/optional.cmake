# Finds the optional libraries. Without yaml-cpp, rule files must be JSON. Without the compiled part
# of Boost.Graph, a topology cannot come from GraphML. Without RE2, the part `programs` is left out.
include(CheckCXXSourceCompiles)
include(CMakePushCheckState)
include(GNUInstallDirs)

# Sets ballast_NAME_link, which stays empty unless `program` can be linked with the library. The
# library may have been built for another standard library.
function(ballast_optional name library header program)
  string(TOUPPER "BALLAST_${name}" option)
  set(ballast_${name}_link "" PARENT_SCOPE)
  if(NOT ${option} OR CMAKE_CROSSCOMPILING)
    return()
  endif()
  # With the static library, the program runs on machines without it. But a static library may need
  # others, as RE2 has needed Abseil since 2023. The shared one is then taken.
  find_library(${option}_STATIC lib${library}.a)
  find_library(${option}_SHARED ${library})
  find_path(${option}_HEADERS ${header})
  set(found "")
  foreach(candidate ${option}_STATIC ${option}_SHARED)
    if(NOT found AND ${candidate} AND ${option}_HEADERS)
      cmake_push_check_state(RESET)
      set(CMAKE_REQUIRED_INCLUDES ${${option}_HEADERS})
      set(CMAKE_REQUIRED_LIBRARIES ${${candidate}} Threads::Threads)
      check_cxx_source_compiles("#include <sstream>\n#include <${header}>\n${program}"
        ${candidate}_LINKS)
      cmake_pop_check_state()
      if(${candidate}_LINKS)
        set(found ${${candidate}})
      endif()
    endif()
  endforeach()
  if(NOT found)
    message(STATUS "Ballast is built without ${library}")
  elseif(found MATCHES "[.]a$")
    # An installation has its own copy, for the simulators that users link.
    set(ballast_copied_libraries ${ballast_copied_libraries} ${found} PARENT_SCOPE)
    set(ballast_${name}_link $<BUILD_INTERFACE:${found}>
      $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/${CMAKE_INSTALL_LIBDIR}/ballast/lib${library}.a>
      PARENT_SCOPE)
  else()
    set(ballast_${name}_link ${found} PARENT_SCOPE)
  endif()
endfunction()

option(BALLAST_YAML "Read YAML with yaml-cpp, if it is installed" ON)
ballast_optional(yaml yaml-cpp yaml-cpp/parser.h
  "int main() { std::istringstream text; YAML::Parser parser(text); }")

option(BALLAST_GRAPHML "Read GraphML with boost_graph, if it is installed" ON)
ballast_optional(graphml boost_graph boost/graph/graphml.hpp
  "void read(boost::mutate_graph& g) { std::istringstream text; boost::read_graphml(text, g, 0); }
   int main() {}")

# BALLAST_PARTS decides whether RE2 is needed; see parts.cmake.
set(BALLAST_RE2 ON)
ballast_optional(re2 re2 re2/re2.h "int main() { return RE2(std::string()).ProgramSize(); }")
