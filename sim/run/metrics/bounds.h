// Judges the bounds of a scenario's `expect`.
#pragma once

#include <span>
#include <vector>

#include "sim/base/note.h"
#include "sim/scenario/metrics.h"

namespace ballast {

struct BoundsVerdict {
  std::vector<Note> missed;
  std::vector<Note> undecided;  // Each says what the run has not observed, and what to add.
};

// `values` has the value on which each bound is judged. `within_run` has the values without what a
// copy of the run has seen after its end. With `must_decide`, an undecided bound counts as missed.
BoundsVerdict judge_bounds(std::span<const Requirement> bounds, std::span<const MetricValue> values,
                           const RunMetrics& within_run, bool must_decide);

// A run gets this note in place of a judgement if it is not to judge objectives.
Note bounds_need_own_faults();

}  // namespace ballast
