// Adds random faults to a scenario. The result is an ordinary scenario with an explicit fault
// schedule, which can be saved, run and shrunk.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/nemesis/baseline_runs.h"
#include "sim/nemesis/profile.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Returns the scenario with this seed and the faults that the nemesis draws from it. Some seeds
// also vary the network, the clients, the duration and the algorithms' options, but never a value
// of Scenario::pinned_paths.
//
// Random faults need not end. So a scenario with clients gets a liveness check that first heals a
// quorum (the core), in place of one that waits for the scheduled ends.
//
// For many seeds of one scenario, pass the same `baseline_runs`, or each call repeats those runs.
Scenario with_random_faults(const Scenario& original, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs = {});

// Whether with_random_faults() adds its liveness check to the rows that check liveness.
bool adds_liveness(const Profile& profile, const Scenario& scenario);

// Returns why no run gets the episodes that the profile asks for, or an empty string.
std::string_view why_no_episodes(const Scenario& scenario, const Profile& profile,
                                 const BaselineRuns& baseline_runs);

// Returns a pinned option that keeps runs from drawing the other options of its group, or an empty
// string.
std::string pinned_against_varied_options(const Scenario& scenario);

// Returns the notes on the scenario's settings for runs to which this profile adds faults.
std::vector<Note> notes_of(const Scenario& scenario, const Profile& profile);

}  // namespace ballast
