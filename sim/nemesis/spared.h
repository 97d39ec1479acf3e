// Keeps random faults away from the groups that a scenario spares.
#pragma once

#include <cstddef>

#include "sim/base/random.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Changes the faults from the index `first` on, so that none hits the process, the disk or the
// clock of a spared node. A fault that loses all its targets gets another server, so that an
// auditor does not thin out the faults of the system under test. The faults of links stay as they
// are.
//
// This is one pass over the finished schedule, and so it also covers the generators of the future.
void spare_groups(Scenario& scenario, std::size_t first, Stream random);

}  // namespace ballast
