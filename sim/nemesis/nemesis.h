// The nemesis turns a seed and a profile into a schedule of random faults. The schedule depends on
// the cluster's size and the algorithm's inactivity timeout, but not on the course of the run.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/fault/fault.h"
#include "sim/nemesis/profile.h"

namespace ballast {

// The properties of a scenario that the nemesis, the generator of random faults, needs.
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

// Returns the families that this seed enables, sorted. A seed enables either each family with the
// profile's `family_probability`, or one to three families, or `event_driven` with at
// most one other. In the first two cases it may add `triggered`.
std::vector<Family> enabled_families(const Profile& profile, std::uint64_t seed);

// Returns the schedule, sorted by time. Each family has its own random stream, so its faults do not
// depend on which other families are enabled.
std::vector<Fault> draw_fault_schedule(const Profile& profile, const NemesisContext& context,
                                       std::uint64_t seed);

// Returns the same for the given families, whichever the seed enables.
std::vector<Fault> faults_of_families(const std::vector<Family>& families, const Profile& profile,
                                      const NemesisContext& context, std::uint64_t seed);

// Event-driven faults and episodes need a system that works between them, so their runs get at most
// one ordinary family. Returns that family, or none.
std::vector<Family> extra_family(const Profile& profile, Stream& random);

// Says where and when the faults of a dense run strike. Such a run forces elections and
// cuts links in quick rounds of a few message delays each.
struct DenseRunParams {
  std::vector<NodeId> nodes;
  Time start;
};
struct DenseSchedule {
  std::vector<Fault> faults;
  Time end;  // The last election is forced at this time, after the rounds.
};
// Returns the faults sorted by time. REQUIRES that `params` has at least one node, and that
// `context` describes the group of these nodes as its first group.
DenseSchedule dense_faults(const Profile& profile, const NemesisContext& context,
                           const DenseRunParams& params, std::uint64_t seed);

}  // namespace ballast
