#include "sim/protocol/host/standing.h"

#include <algorithm>
#include <array>

namespace ballast {

bool is_leading_role(std::string_view role) {
  constexpr std::array<std::string_view, 5> leading{"leader", "primary", "master", "head",
                                                    "coordinator"};
  const auto lower = [](char c) { return c | ('a' - 'A'); };
  return std::ranges::any_of(
      leading, [&](std::string_view word) { return std::ranges::equal(role, word, {}, lower); });
}

}  // namespace ballast
