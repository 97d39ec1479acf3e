// Parses and enumerates the grid of a sweep.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ballast {

// A --vary option: a path in the scenario, and the values to try there.
struct GridAxis {
  std::string path;
  std::vector<std::string> values;

  // A cell is one combination of values, and a sweep loads a scenario for each. These limits turn a
  // mistyped step into an error, before it exhausts time or memory.
  static constexpr std::size_t max_values = 1'000;
  static constexpr std::size_t max_cells = 2'000;
};

// Parses a list ("nodes.server.count=3,5,7") or an inclusive range FROM:TO:STEP
// ("network.loss=0:0.3:0.05"). A range has three numbers with one unit ("0%:30%:5%") or three
// durations ("500us:2ms:500us"), and is stepped exactly. Commas and colons inside brackets or
// quotes are not separators. Throws a UsageError that names the option.
GridAxis parse_grid(std::string_view text, std::string_view option = "--vary");

// Returns the shortest end of each path that tells it from the others: "loss" for "network.loss",
// but "web.count" for "nodes.web.count" beside "nodes.db.count".
std::vector<std::string> short_names(const std::vector<std::string>& paths);
// Returns the names of the axes for people. If the user has abbreviated a path, that is its name.
// Otherwise it is the short name of the full path.
std::vector<std::string> axis_names(const std::vector<GridAxis>& typed,
                                    const std::vector<std::string>& full_paths);

// Throws a UsageError if an axis would overwrite an earlier one, whose values would then label runs
// that did not use them.
void require_independent_axes(const std::vector<std::string>& full_paths);

// Returns every combination of values, with the last axis varying fastest. A grid without axes has
// one empty point.
std::vector<std::vector<std::string>> grid_points(const std::vector<GridAxis>& axes);

}  // namespace ballast
