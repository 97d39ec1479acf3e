// The defaults that depend on other keys of a scenario. They are filled in after the keys are read.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

// Fills in the transport and the duration, which the validation needs, unless `file` gives them.
void derive_early_defaults(const Value& file, Scenario& scenario);
// Fills in the retries and the final reads of the workload, and the check of linearizability. Real
// servers also get their start, which needs a trial; see read_scenario(). REQUIRES a validated
// scenario.
bool derive_late_defaults(const Value& file, Scenario& scenario, const Value* earlier_trial,
                          Reader& r);

// Gives a store's clients the final reads that lost_writes needs. If overwriting could hide a loss,
// they also write each key once, unless the user's keys, operations, checks or metrics rule that
// out.
void turn_on_final_reads(Scenario& scenario);
// A history cannot tell whether a value was lost before it was overwritten. The checks of a
// built-in linearizable store see its insides, and would report that loss as a violation.
bool shows_overwritten_losses(const Scenario& scenario);

// Gives equal weights to the operations that clients ask of this group by default.
OperationMix served_operations(const NodeGroup& group);
// Both REQUIRE a validated scenario with a workload.
// Whether requests can reach a product whose own client does not retry. Then, by default, the
// clients do not either.
bool reaches_product_without_retries(const Scenario& scenario);
// What the workload has for each other key that it leaves out.
Workload default_workload(const Scenario& scenario);

}  // namespace ballast
