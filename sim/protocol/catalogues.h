// The registry of mutant catalogues: the text of each algorithm folder's bugs.json, in the format
// of sim/sweep/bug_catalogue.h.
#pragma once

#include <span>
#include <string_view>

namespace ballast {

// Complete once main() runs. The order does not depend on the linker.
std::span<const std::string_view> bug_catalogues();
void register_bugs(std::string_view corpus);

}  // namespace ballast
