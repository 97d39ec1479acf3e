// Lets the runs of a sweep share the first start of their servers; see KeptDisks.
//
// The disks are a function of the run's scenario, so a recorded run replays from nothing. They are
// only cached, and making them counts as no work of any run.
#pragma once

#include <optional>

#include "sim/extensions/programs/node.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

// The result lasts until the simulator ends. It is empty if the first start fails. REQUIRES that
// the scenario has `kept_disks`.
const DisksByNode& kept_disks_of(const Scenario& scenario);

// See Programs::disks_worth_keeping.
std::optional<KeptDisks> disks_worth_keeping(const Scenario& scenario);

}  // namespace ballast::external
