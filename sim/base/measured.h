// Durations and time stamps as logs, tools and spreadsheets write them.
#pragma once

#include <optional>
#include <string_view>

#include "sim/base/time.h"

namespace ballast {

// A later time, three years, counts from 1970.
inline constexpr Duration latest_relative_time{100'000'000'000'000'000};

// Returns "ns", "us", "ms" or "s" for a usual name of these units, and else an empty text.
std::string_view unit_named(std::string_view name);

// Takes "25ms", "25 ms", ".5" or "9e-05". A bare number has the given unit, and is refused if that
// is empty. Digits below a nanosecond are dropped. No negative time is accepted.
std::optional<Duration> parse_measured(std::string_view text, std::string_view unit = {});

struct TimeStamp {
  Duration time;  // It counts from 1970 if it exceeds latest_relative_time.
  bool has_fraction = true;
};

// Takes a date such as 2025-01-31T12:00:00.25+01:00, 2025/01/31 12:00:00,250 UTC or
// 31/Jan/2025:12:00:00 -0700; the default zone is UTC. Also takes all that parse_measured() takes.
// Without a unit, a bare number must be the seconds since 1970 of a date in this century.
std::optional<TimeStamp> parse_time_stamp(std::string_view text, std::string_view unit = {});
// Does the same for a text that is known to be a date. A bare number may then count in any unit,
// because only one leads to this century.
std::optional<TimeStamp> parse_date(std::string_view text);

}  // namespace ballast
