// Draws operations over time: a row for each client, bars for operations, shaded bands for faults,
// and a line through the longest linearizable prefix.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/histories/explanations/report.h"

namespace ballast::history {

// The limit on the operations drawn for one object. The chart keeps those nearest to the failure.
constexpr std::size_t max_drawn = 400;

// Names the row of an operation: its client if the history names clients, else its process.
std::string row_of(const History& history, const RecordedOperation& op);

struct Drawing {
  std::string html;
  std::size_t operations = 0;  // the number drawn
  bool has_bands = false;
  bool has_unknown = false;
  bool has_order = false;
};
Drawing draw_chart(const History& history, const PageSection& section,
                   const std::vector<Band>& bands);

// Turns the remarks of a nemesis into bands: from start, start-partition, kill or pause to stop,
// stop-partition, restart or resume. Any other remark becomes a band of length zero.
std::vector<Band> bands_of(const History& history);

}  // namespace ballast::history
