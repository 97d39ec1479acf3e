// The defaults that depend on other keys of a scenario. They are filled in after the keys are read.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

// Fills in the transport and the duration, which the validation needs, unless `file` gives them.
void derive_early_defaults(const Value& file, Scenario& scenario);
// Fills in the retries and the start of the workload, and the check of linearizability. The start
// needs a trial of real servers; see read_scenario(). REQUIRES a validated scenario.
bool derive_late_defaults(const Value& file, Scenario& scenario, const Value* earlier_trial,
                          Reader& r);

// Gives equal weights to the operations that clients ask of this group by default.
OperationMix served_operations(const NodeGroup& group);
// Both REQUIRE a validated scenario with a workload.
// Whether requests can reach a product whose own client does not retry. Then, by default, the
// clients do not either.
bool reaches_product_without_retries(const Scenario& scenario);
// What the workload has for each other key that it leaves out.
Workload default_workload(const Scenario& scenario);

}  // namespace ballast
