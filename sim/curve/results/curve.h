// The result of `ballast curve`.
#pragma once

#include "sim/curve/curve.h"
#include "sim/output/result.h"

namespace ballast {

struct Curves {
  std::string varied;  // the short names of the settings; empty for a single line
  CurveOptions options;
  // By line:
  std::vector<std::string> labels;
  std::vector<ResultRow> settings;  // These hold the value of each varied path.
  std::vector<Scenario> variants;
  std::vector<CurveLine> lines;
};

// The headline, the tables, and the gains of the upgrades.
Result curve_result(const Curves& curves);
// The objectives are a claim of the curve, which one line must meet at some load.
ExitCode exit_code_of_objectives(const Curves& curves);
// Returns a line of text for each line of the curve, which says what is known of it so far.
std::string preview_text(const Curves& curves, const std::vector<CurveLine>& lines);
// A row for each point of each line, for curve.csv.
ResultTable point_table(const Curves& curves);

}  // namespace ballast
