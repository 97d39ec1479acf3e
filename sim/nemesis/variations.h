// Varies a scenario around its faults: the algorithms' options, the network, the clients and the
// length of the run. The profile says which runs get each variation, and scenario_odds.h
// has the numbers. No variation changes a value of Scenario::pinned_paths.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "sim/base/random.h"
#include "sim/nemesis/profile.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Replaces a setting by a drawn value, unless the command line has pinned it.
template <class T, class Drawn>
void set_unless_pinned(const Scenario& scenario, std::string_view path, T& setting, Drawn drawn) {
  if (!scenario.is_pinned(path)) setting = std::move(drawn);
}

// Returns the first of the paths that the command line has pinned, or an empty string.
std::string_view first_pinned(const Scenario& scenario,
                              std::initializer_list<std::string_view> paths);
// Returns a pinned setting that keeps a run from choosing its clients' pace, or an empty string.
std::string_view pinned_against_own_pace(const Scenario& scenario);
// Whether a run may take any time that its faults need, longer or shorter than the scenario says.
bool has_free_length(const Scenario& scenario);

// Whether some group calls another, so that all groups form one system. A balancer and its
// independent endpoints do not count.
bool has_connected_groups(const Scenario& scenario);

// Draws the options of each group. Its variants get the same draws, because its nodes may have to
// agree on an option, such as the length of a lease.
//
// The drawn options depend on each other: an election timeout fits the heartbeat that was drawn
// with it. So a draw that would change a pinned option is dropped as a whole; a mixture could
// be unsafe. Returns the path of such an option, or an empty string if every draw was kept.
std::string vary_options(Scenario& scenario, Stream& random);

// Varies the network, the options, the CPU and the clients, each in the profile's share of the
// runs.
void vary_settings(Scenario& scenario, const Profile& profile);

// Installs the script, and clears the settings whose effects it already contains.
void use_script(Workload& workload, std::vector<ScriptedOperation> operations);

// Draws a shorter duration, because most bugs appear within an election or two. The run still
// covers the start of the workload and the scenario's own faults.
void shorten_run(Scenario& scenario, Stream& random);

// Makes flushes as slow as the slowest drawn links, so that more faults meet unflushed records.
// REQUIRES a workload.
void add_slow_disks(Scenario& scenario);

// Approximates an asynchronous scheduler with heavy-tailed delays on all links. The delays are a
// fault, so shrinking can remove them. They last all the time, and so would hide a pinned latency.
void add_heavy_tailed_delays(Scenario& scenario);

}  // namespace ballast
