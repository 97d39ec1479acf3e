// Passes the kernel's occurrences on to a WorldWatcher and to the checks.
#pragma once

#include "sim/check/checks.h"
#include "sim/kernel/observer.h"
#include "sim/protocol/checking/world_watcher.h"

namespace ballast {

// The occurrences that may keep a node from acting on time.
constexpr OccurrenceMask impairing =
    mask_of(OccurrenceKind::imposed) | mask_of(OccurrenceKind::lifted) |
    mask_of(OccurrenceKind::resumed) | mask_of(OccurrenceKind::clock_set);

// Tells the checks and their watchers about an occurrence. Ignores facts, which go to
// Checks::hear(). `group` is the group of the occurrence's node.
void notify_checks(Checks& checks, std::size_t group, const Occurrence& seen, const World& world);

}  // namespace ballast
