// The version and compiler that Ballast names in its files.
#pragma once

#include <string_view>

namespace ballast {

std::string_view tool_version();  // "ballast 0.1.0"
std::string_view compiler();      // "g++ 16.2.0"

}  // namespace ballast
