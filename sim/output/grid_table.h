// The table in which `compare` and `sweep` show the cells of a grid.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/measure/metric.h"
#include "sim/output/result.h"
#include "sim/trials/cell.h"
#include "sim/trials/cell_plan.h"

namespace ballast {

struct GridTable {
  struct Cell {
    std::vector<std::string> settings;   // There is one for each axis.
    std::vector<MetricEstimate> values;  // There is one for each metric.
    std::string remark = {};             // It has a few words, such as "3 missed", or none.
  };

  std::vector<std::string> axes;  // These are the names for people.
  std::vector<Metric> metrics;
  std::vector<Cell> cells = {};  // They stand in the order of grid_points().

  // Returns a row for each of the first `max_rows` cells, with all intervals. A footnote refers the
  // reader to `complete_source` for further cells.
  ResultTable in_full(std::size_t max_rows, std::string_view complete_source) const;

  // Returns a table that fits a terminal if the grid allows. It leaves out the intervals if they
  // make it too wide. If it would be too long, the values of one axis become the columns:
  //
  //   heartbeat  election_timeout:   500ms      1s
  //   50ms       elections            4.10    2.00
  //              failover_time      702 ms  1.31 s
  ResultTable for_terminal(std::string_view complete_source) const;

  // Like for_terminal(), but the values of an axis become the columns whenever they fit.
  ResultTable as_map(std::string_view complete_source) const;

  // Names the cells with this remark in few words: "a=1,2 with b=3; a=3 with b=3,4". The last axis
  // varies within a phrase. Phrases beyond `most` are only counted.
  std::string cells_with(std::string_view remark, std::size_t most) const;
};

// Names a cell: "heartbeat=50ms election_timeout=1s". A file needs no name of its axis, and neither
// does a value of the axis "setting", which is an assignment already.
std::string grid_label(std::span<const std::string> axes, std::span<const std::string> settings,
                       std::string_view separator = " ");

// Says what the figures of a cell describe: "the time after the warm-up, from 10 s to 40 s".
std::string span_text(const CellSpec& cell);
// Files have that in the columns "steady" and "span".
ResultRow span_columns(const CellSpec& cell, const CellTotals& totals);

}  // namespace ballast
