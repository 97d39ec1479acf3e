// Tells two bugs with one symptom apart by the faults that they need.
//
// The shrunk first run of a failure shows which families of faults it needs. A later run that still
// fails without them has another bug. If the first needs no fault, that holds for a later run which
// passes without its faults. Any other result proves nothing, since a removal shifts all events.
#pragma once

#include <optional>
#include <vector>

#include "sim/sweep/shrink/shrink.h"
#include "sim/sweep/totals.h"

namespace ballast {

// Returns the families in their order. Nearly any fault silences a node, and so makes a client send
// a copy of its request. Thus `copies` counts only if no other family does, and `silence` after
// that. A crash without a restart is no more than silence.
std::vector<FaultFamily> needs_of(const ShrinkResult& shrunk);

// Returns the scenario of a run of the sweep, without the faults of these families.
Scenario scenario_without(const std::vector<FaultFamily>& families, const LoadedPlan& loaded,
                          const ExampleRun& example);

// Moves the later runs that have another bug into a new kind, as far as a budget of work allows.
// REQUIRES that `kind` has its needs, and that `cause` is that of its first run.
std::optional<FailureKind> split_by_needs(FailureKind& kind, const Cause& cause,
                                          const LoadedPlan& loaded, WorkerPool& pool);

}  // namespace ballast
