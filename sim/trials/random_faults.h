// Adds random faults to a scenario. The result is an ordinary scenario with an explicit fault
// schedule, which can be saved, run and shrunk.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/fault/nemesis.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/baseline_runs.h"

namespace ballast {

// Reads a profile and reports every error in it.
std::optional<Profile> read_profile(const Value& value, Problems& problems);

// Looks up a built-in profile.
std::optional<Profile> find_profile(std::string_view name);

// Returns the scenario with this seed and the faults that the nemesis draws from it. Some seeds
// also vary the network and the algorithms' options. A scenario with clients gets liveness that
// heals a core, in place of "scheduled", because random faults need not end. Dense runs get
// none. Real servers get no dense runs, because nothing can force their elections. For many seeds
// of one scenario, pass the same `baseline_runs`.
Scenario with_random_faults(const Scenario& scenario, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs = {});

// Lets the faults from the index `first` on end with the duration, at the latest.
void end_faults(Scenario& scenario, std::size_t first);

// Whether with_random_faults() adds liveness that heals a core.
bool adds_liveness(const Profile& profile, const Scenario& scenario);

}  // namespace ballast
