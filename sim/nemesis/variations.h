// Varies a scenario around its faults: the algorithms' options, the network, the clients and the
// length of the run. random_faults.cc decides which runs get each variation, and scenario_odds.h
// has the numbers. No variation changes a value of Scenario::pinned_paths.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "sim/base/random.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Replaces a setting by a drawn value, unless the command line has pinned it.
template <class T, class Drawn>
void set_unless_pinned(const Scenario& scenario, std::string_view path, T& setting, Drawn drawn) {
  if (!scenario.is_pinned(path)) setting = std::move(drawn);
}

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

// Gives messages small CPU costs, unless the scenario has costs of its own.
void vary_cpu(Scenario& scenario, Stream& random);

// Varies those settings of the network that the scenario leaves at their defaults.
void vary_network(Scenario& scenario, Stream& random);

// Makes clients wait indefinitely, so that requests from before a fault stay open after it.
void disable_client_timeout(Scenario& scenario);

// Makes the clients retry sooner, or look for stale state. Ordinary clients leave a server that
// stops answering writes, and so miss its stale reads.
void vary_clients(Scenario& scenario, Stream& random);

// Draws a shorter duration, because most bugs appear within an election or two. The run still
// covers the start of the workload and the scenario's own faults.
void shorten_run(Scenario& scenario, Stream& random);

// Approximates an asynchronous scheduler with heavy-tailed delays on all links. The delays are a
// fault, so shrinking can remove them. They last all the time, and so would hide a pinned latency.
void add_heavy_tailed_delays(Scenario& scenario);

}  // namespace ballast
