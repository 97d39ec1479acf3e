// Derives the verdict of a run from what its parts have reported.
#pragma once

#include "sim/run/metrics/bounds.h"
#include "sim/run/run_view.h"

namespace ballast {

// Returns the members of the outcome that only count what has happened.
RunOutcome counts_of(const RunView& run);

// Adds the report to the outcome, and derives the claims, the verdict and the fingerprint.
RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        MeasuredBounds bounds);

}  // namespace ballast
