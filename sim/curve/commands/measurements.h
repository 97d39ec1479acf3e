// Reads the measured points of `ballast fit` from CSV. The help of the command has the format.
#pragma once

#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/curve/load_point.h"

namespace ballast {

// A row of the file.
struct MeasuredPoint {
  std::string label;                  // "count 3, 100 clients"
  std::vector<std::string> settings;  // path=value
  OfferedLoad load;
  bool is_predicted = false;  // it takes no part in the fit
  std::vector<Metric> metrics;
  // Each metric has one value. It is positive, and on the scale of MetricValue::value.
  std::vector<std::uint64_t> values;
};

// `options` names the scenario whose settings and metrics the columns may name. Throws InputError
// with every mistake and its place. Adds a note for each part of the file that is left out.
std::vector<MeasuredPoint> read_measurements(const std::string& file,
                                             const ScenarioOptions& options,
                                             std::vector<Note>& notes);

}  // namespace ballast
