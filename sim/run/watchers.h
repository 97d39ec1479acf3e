// Passes the kernel's occurrences on to a WorldWatcher and to the checks.
#pragma once

#include "sim/check/checks.h"
#include "sim/kernel/observer.h"
#include "sim/protocol/world_watcher.h"

namespace ballast {

// Ignores the occurrences for which a watcher has no function.
void notify(WorldWatcher& watcher, const Occurrence& seen);

// The occurrences that may keep a node from acting on time.
constexpr SightMask impairing =
    sight(Sight::imposed) | sight(Sight::lifted) | sight(Sight::resumed) | sight(Sight::clock_set);

// Passes an `impairing` occurrence at a node of this group on to the checks.
void notify_impairment(Checks& checks, std::size_t group, const Occurrence& seen,
                       const World& world);

// Tells the checks how the clock of the occurrence's node runs now.
void notify_clock(Checks& checks, std::size_t group, const Occurrence& seen, const World& world);

}  // namespace ballast
