// The nemesis turns a seed and a profile into a schedule of random faults. The schedule depends on
// the cluster's size and the algorithm's inactivity timeout, but not on the course of the run.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/fault/fault.h"
#include "sim/fault/profile.h"

namespace ballast {

// The properties of a scenario that the nemesis needs.
struct NemesisContext {
  std::uint32_t members = 1;  // of the first group, numbered from 1
  std::uint32_t servers = 1;  // all nodes but clients
  std::uint32_t clients = 0;
  Duration inactivity_timeout{1'000'000'000};
  Duration duration;                // faults begin within this time
  std::vector<std::string> timers;  // of the first group's algorithm, by name
  bool forgets = false;             // that algorithm keeps nothing on disk
  bool all_groups = false;          // faults also hit the servers outside the first group
  bool may_count_ticks = false;     // the first group is a program, which may time out by ticks
  bool has_threads = false;         // the first group is a program under the host
  bool takes_commands = false;      // see Traits
};

// The families enabled for this seed: each with the profile's `family_probability`, or one to three
// of them, or `event_driven` or `combined` with at most one other.
std::vector<Family> swarm(const Profile& profile, std::uint64_t seed);

// The schedule, sorted by time. Each family has its own random stream, so removing one family
// leaves the others unchanged.
std::vector<Fault> nemesis(const Profile& profile, const NemesisContext& context,
                           std::uint64_t seed);

// The stage of a dense run, whose faults come in rounds of a few message delays.
struct DenseStage {
  std::vector<NodeId> nodes;  // of one group, which the context's `forgets` and so on describe
  Time start;
  Duration trip;  // the usual time of one exchange between the nodes
};
struct DenseSchedule {
  std::vector<Fault> faults;
  Time end;  // of the rounds
};
DenseSchedule dense_faults(const Profile& profile, const NemesisContext& context,
                           const DenseStage& stage, std::uint64_t seed);

}  // namespace ballast
