// The parts that a build leaves out. A part is an extension or an area of algorithms/, and the
// CMake option BALLAST_PARTS chooses among them.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace ballast {

struct AbsentPart {
  std::string_view name;
  // The name of the part, and of the algorithms, checks, metrics and commands that it declares,
  // each between spaces: " check histories ".
  std::string_view words;
};

// The build generates this function; see sim/cmake/parts.cmake.
std::span<const AbsentPart> absent_parts();

// Ends an error about an unknown word: "; it needs the part paxos, which this build leaves out
// (BALLAST_PARTS)". Empty if no absent part declares the word.
std::string needs_absent_part(std::string_view word);

}  // namespace ballast
