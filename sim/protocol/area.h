// Most users need consensus and load balancing, and none of the platform's other services. So a
// folder of algorithms/ can call itself a special area. Its algorithms, checks, facts, metrics and
// coverage goals then come last in errors, and `ballast list` shows them only on request.
#pragma once

#include <string_view>

namespace ballast {

// Defined at namespace scope, this covers the folder of its file, and all folders within it:
//
//   const RegisterArea area("Locks");
struct RegisterArea {
  explicit RegisterArea(std::string_view title, const char* file = __builtin_FILE());
};

// Returns the title of the special area in which a source file lies, or an empty title. REQUIRES
// that main() has begun.
std::string_view area_of(std::string_view file);
// A policy in another folder joins an area by taking its title as its topic.
bool is_area(std::string_view title);

}  // namespace ballast
