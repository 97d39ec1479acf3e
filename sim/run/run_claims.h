// Lists the claims of one run, and settles them by what its parts have reported.
#pragma once

#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

// A run of a template meets this claim if an assertion has passed since its drivers began.
inline constexpr const char* drivers_assert_claim = "drivers pass assertions";

// The outcome needs its counts, violations and checks. A claim of the scenario that nobody has
// settled stays open.
std::vector<Claim> claims_of(const RunView& run, const RunOutcome& outcome,
                             const std::vector<Claim>& reported);

// Whether a run has the verdict and the property that its scenario expects, if it expects any.
bool is_as_expected(const Scenario& scenario, Verdict verdict,
                    const std::vector<Violation>& violations);

// Compares the outcome's verdict and claims with what the scenario or the caller expects. Marks the
// claims that end as expected, and adds the expectation as a claim of its own.
void apply_expectation(const RunView& run, RunOutcome& outcome);

}  // namespace ballast
