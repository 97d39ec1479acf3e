// Derives the verdict of a run from what its parts have reported.
#pragma once

#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

// Returns the members of the outcome that only count what has happened.
RunOutcome counts_of(const RunView& run);

// Adds the report to the outcome, and derives the verdict, the expectation and the fingerprint.
// `values_of_bounds` is that of Measurement.
RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        std::vector<MetricValue> values_of_bounds);

}  // namespace ballast
