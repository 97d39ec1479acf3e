// What the generators of random faults know of a scenario. A schedule depends on the cluster's size
// and the algorithm's inactivity timeout, but not on the course of the run.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/nemesis/baseline_runs.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct NemesisContext {
  // Nodes are numbered from 1: the members of the first group, other servers, then clients.
  // `servers` includes the members. With 3 members, 5 servers and 2 clients, the nodes 4 and 5
  // belong to other groups, and the nodes 6 and 7 are clients.
  std::uint32_t members = 1;
  std::uint32_t servers = 1;
  std::uint32_t clients = 0;
  // Most times are drawn as multiples of this, so that one profile fits fast and slow algorithms.
  Duration inactivity_timeout{1'000'000'000};
  Duration trip_time{1'000'000};    // One exchange of messages usually takes this long.
  Duration duration;                // Faults begin within this time.
  bool targets_all_groups = false;  // Faults also hit the servers outside the first group.
  bool has_stated_leader = false;   // The nodes of some group say who leads.

  std::vector<NodeId> endpoints;  // These servers, of any group, have Ability::gray_failures.
  // The remaining fields describe the first group's algorithm.
  std::vector<std::string> timers;  // The nemesis may fire the timers with these names early.
  // These are the kinds of writes, for CrashAtWrite::of, other than the most frequent one.
  std::vector<std::string> rare_writes;
  // These are the types of its records and of its messages, as far as they are known.
  std::vector<std::string> record_kinds;
  std::vector<std::string> message_kinds;
  bool forms_quorums = true;     // See Baseline::forms_quorums.
  bool is_diskless = false;      // It has no disk, so crashes must leave a majority with state.
  bool may_count_ticks = false;  // It is a program, which may need many ticks to time out.
  bool has_threads = false;      // It is a program in which a fault can stall one thread.
  bool survives_damaged_files = false;  // It promises that, for a minority.
  bool takes_commands = false;          // An operator may move its leader and change its members.
};

// Describes `first` as if it were the scenario's first group.
NemesisContext context_of(const Scenario& scenario, const NodeGroup& first,
                          const Baseline& baseline);

// Returns why a group of this scenario gets no operator's commands even if it takes them, or an
// empty string.
std::string_view why_no_commands(const Scenario& scenario);

}  // namespace ballast
