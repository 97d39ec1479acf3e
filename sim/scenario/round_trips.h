// Reads a matrix of round-trip times from CSV:
//
//   from,east,west        The first cell may name a unit. A time is in milliseconds, or has a
//   east,0.3,62           unit. An empty cell or "-" stands for a time that was not measured.
//   west,61.5,            Lines that begin with # are comments.
//
// The file may also have a row for each ping, under a header such as source,destination,rtt. The
// median of each pair then counts.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/base/time.h"

namespace ballast {

struct RoundTrips {
  std::vector<std::string> places;
  std::map<std::pair<std::string, std::string>, Duration> times;
  std::string column_of_pings;  // It is empty if the file is a matrix.

  // Half the round trip, which is the mean of both directions if both were measured.
  std::optional<Duration> one_way(const std::string& a, const std::string& b) const;
};

// Reports every error with its place in the file `name`, and returns nothing if there is any.
std::optional<RoundTrips> read_round_trips(std::string_view text, const std::string& name,
                                           Problems& problems, std::vector<Note>& notes);

// The text of a matrix that comes with the tool, from the folder regions/.
std::optional<std::string_view> preset_round_trips(std::string_view name);

// A number of milliseconds, or a duration with a unit; at most a day.
std::optional<Duration> parse_delay(std::string_view text);

}  // namespace ballast
