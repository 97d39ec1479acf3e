// Adds random faults to a scenario. The result is an ordinary scenario with an explicit fault
// schedule, which can be saved, run and shrunk.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/nemesis/baseline_runs.h"
#include "sim/nemesis/nemesis.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Reads a profile and reports every error in it to `problems`. Returns nothing after an error.
std::optional<Profile> read_profile(const Value& value, Problems& problems);

// Looks up a built-in profile. Returns nothing for an unknown name.
std::optional<Profile> find_profile(std::string_view name);

// Returns the scenario with this seed and the faults that the nemesis draws from it. Some seeds
// also vary the network, the clients, the duration and the algorithms' options, but never a value
// of Scenario::pinned_paths.
//
// Random faults need not end. So a scenario with clients gets a liveness check that first heals a
// quorum (the core), in place of one that waits for the scheduled ends. Dense runs get no liveness
// check. Real servers get episodes in place of dense runs, because nothing can force their
// elections. Nodes that keep files also get runs of restarts.
//
// For many seeds of one scenario, pass the same `baseline_runs`, or each call repeats those runs.
Scenario with_random_faults(const Scenario& original, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs = {});

// Returns the style of the run that with_random_faults() draws for this seed.
RunStyle style_of_run(const Scenario& original, const Profile& profile, std::uint64_t seed,
                      const BaselineRuns& baseline_runs);

// Makes the faults from index `first` onwards end within the scenario's duration. Skips instant
// faults and those with a repeated trigger.
void end_faults(Scenario& scenario, std::size_t first);

// Whether with_random_faults() adds its liveness check to the runs that are not dense.
bool adds_liveness(const Profile& profile, const Scenario& scenario);

// Returns why a group of this scenario gets no operator's commands even if it takes them, or an
// empty string.
std::string_view why_no_commands(const Scenario& scenario);

// Returns why no run gets the episodes that the profile asks for, or an empty string.
std::string_view why_no_episodes(const Scenario& scenario, const Profile& profile,
                                 const Baseline& baseline);

// Whether a workload that writes each key once, and reads all keys at the end, would leave the
// pinned values as they are, and in effect.
bool pins_allow_fresh_keys(const Scenario& scenario);
// Returns a pinned setting that every dense run would change, or an empty string.
std::string_view pinned_against_dense_runs(const Scenario& scenario);
// Returns a pinned option that keeps runs from drawing the other options of its group, or an empty
// string.
std::string pinned_against_varied_options(const Scenario& scenario);

// Returns the notes on the scenario's settings for runs to which this profile adds faults.
std::vector<Note> notes_of(const Scenario& scenario, const Profile& profile);

}  // namespace ballast
