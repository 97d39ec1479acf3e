// Makes the random edits of a schedule that the passes of random_walk.cc try.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/base/random.h"
#include "sim/scenario/scenario.h"

namespace ballast::shrinking {

// Removes a span of time with the items that lie wholly within it, and closes the gap.
void cut_time_span(Scenario& scenario, Time from, Duration length);

// Varies the algorithm's options of one random group anew, starting from those in
// `unvaried_scenario`. Other options may allow a shorter schedule: for example, fewer requests
// reach a lower threshold for snapshots. Changes nothing if `unvaried_scenario` is null.
void redraw_options(Scenario& scenario, const Scenario* unvaried_scenario, Stream& random);

// Whether the fault stops all messages on some links.
bool severs_links(const Fault& fault);

// Returns a copy of the scenario with one or two random edits, which `edit_seed` decides. Times
// move by multiples of `time_step`, and `unvaried_scenario` goes to redraw_options(). Returns
// nothing if the chosen simplification does not apply, such as the removal of a fault when none is
// left.
std::optional<Scenario> randomly_edited(const Scenario& scenario, const Scenario* unvaried_scenario,
                                        Duration time_step, std::uint64_t edit_seed);

}  // namespace ballast::shrinking
