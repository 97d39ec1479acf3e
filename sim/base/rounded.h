// Formats durations and shares with the digits that matter to a reader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/time.h"

namespace ballast {

struct DurationUnit {
  std::int64_t ns;
  std::string_view suffix;  // It begins with a space.
};
// Returns the unit in which people read a duration of this length. Timeouts are known by their
// seconds, such as 3600 s, so hours and days begin only at two of them.
DurationUnit readable_unit(Duration length);

// Rounds to three digits: "3.17 ms", "412 us", "2.50 h".
std::string rounded(Duration d);

// Formats a share with three digits: "16.2 %". Never rounds to "0 %" or "100 %".
std::string share_text(std::uint64_t part, std::uint64_t whole);

}  // namespace ballast
