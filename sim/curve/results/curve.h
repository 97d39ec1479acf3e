// Words and files of `ballast curve`: the table, the conclusion, curve.csv, summary.json, the page.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/curve/curve.h"

namespace ballast {

struct CurveReport {
  std::string scenario;
  std::string method;  // "seeds 1..3, open loop, no faults"
  std::string varied;  // the short names of the settings; empty for a single line
  std::vector<std::string> labels;
  std::vector<CurveLine> lines;
  std::optional<Requirement> objective;
  std::vector<std::string> warnings;

  // A heading, and a row for each line. The last column is the bottleneck.
  std::vector<std::vector<std::string>> table() const;
  // Says which line is best, and where; empty for a single line.
  std::string conclusion() const;
  std::string csv() const;
  std::string json() const;
  // Shows plots/curve.svg, which is drawn later.
  std::string html() const;
};

}  // namespace ballast
