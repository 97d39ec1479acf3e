// Lists the claims of one run, settles them by what its parts have reported, and so derives its
// verdict.
#pragma once

#include <vector>

#include "sim/run/metrics/bounds.h"
#include "sim/run/run_view.h"

namespace ballast {

// A run of a template meets this claim if an assertion has passed since its drivers began.
inline constexpr const char* drivers_assert_claim = "drivers pass assertions";

// Whether a run has the verdict and the property that its scenario expects, if it expects any.
bool is_as_expected(const Scenario& scenario, Verdict verdict,
                    const std::vector<Violation>& violations);

// Adds the report to the outcome, and derives the claims, the verdict and the fingerprint.
RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        MeasuredBounds bounds);

}  // namespace ballast
