// Passes the kernel's occurrences on to a WorldWatcher and to the checks.
#pragma once

#include "sim/check/checks.h"
#include "sim/kernel/observer.h"
#include "sim/protocol/world_watcher.h"

namespace ballast {

// Ignores the occurrences for which a watcher has no function.
void notify(WorldWatcher& watcher, const Occurrence& seen);

// The occurrences that may keep a node from acting on time.
constexpr OccurrenceMask impairing =
    mask_of(OccurrenceKind::imposed) | mask_of(OccurrenceKind::lifted) |
    mask_of(OccurrenceKind::resumed) | mask_of(OccurrenceKind::clock_set);

// Passes an `impairing` occurrence at a node of this group on to the checks.
void notify_impairment(Checks& checks, std::size_t group, const Occurrence& seen,
                       const World& world);

// Tells the checks how the clock of the occurrence's node runs now.
void notify_clock(Checks& checks, std::size_t group, const Occurrence& seen, const World& world);

}  // namespace ballast
