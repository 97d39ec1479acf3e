// Turns the kernel's occurrences into the timeline of faults, and passes them on to the checks.
#pragma once

#include <vector>

#include "sim/check/checks.h"
#include "sim/fault/fault.h"
#include "sim/kernel/observer.h"

namespace ballast {

// The occurrences that begin or end a fault.
constexpr OccurrenceMask fault_occurrences =
    mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted) |
    mask_of(OccurrenceKind::paused) | mask_of(OccurrenceKind::resumed) |
    mask_of(OccurrenceKind::cut) | mask_of(OccurrenceKind::healed) |
    mask_of(OccurrenceKind::imposed) | mask_of(OccurrenceKind::lifted) |
    mask_of(OccurrenceKind::clock_set) | mask_of(OccurrenceKind::damaged);

// Updates the timeline with an occurrence of any kind. Returns the periods that begin or end, in
// order. A fault without a duration does both, and so appears twice.
std::vector<FaultPeriod> follow_faults(FaultTimeline& timeline, const Occurrence& seen,
                                       const World& world);
// The same without the periods of the pairs whose route leads over a faulty link.
std::vector<FaultPeriod> follow_faults(FaultTimeline& timeline, const Occurrence& seen);

// Describes a resolved fault, as in "crash of n2 at 3.000 s for 500 ms". Names the nodes only if
// there are at most three.
std::string describe_fault(Fault fault, const NodeNames& names);

// The occurrences that notify_checks() needs for these checks.
OccurrenceMask occurrences_wanted_by(const Checks& checks);

// Tells the checks about a message, a fault or a change of a clock. What nodes report themselves
// goes to Checks::hear() instead. `group` is the group of the occurrence's node.
void notify_checks(Checks& checks, std::size_t group, const Occurrence& seen, const World& world);

}  // namespace ballast
