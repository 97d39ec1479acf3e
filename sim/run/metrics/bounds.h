// Judges the bounds of a scenario's `expect`.
#pragma once

#include <optional>
#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

struct MeasuredBounds {
  // Each bound is judged on its value here. The list is empty if the run judges no objectives.
  std::vector<MetricValue> values;
  // If a value leaves out a part of the duration, and so meets no bound, this says why.
  std::vector<std::optional<Note>> why_partial;
};

// Returns a claim for each bound. The outcome needs its violations and its metrics.
std::vector<Claim> judge_bounds(const RunView& run, const RunOutcome& outcome,
                                const MeasuredBounds& measured);

}  // namespace ballast
