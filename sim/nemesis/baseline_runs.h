// A sweep first makes a few short runs without random faults. They measure the system's pace, and
// show which changes to the scenario its code tolerates.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "sim/nemesis/profile.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// How long a system takes to serve its clients, at first and after a restart.
struct RestartTimes {
  Time first_answer_at;
  Duration median_latency;
  Duration recovery_time;  // It lasts from a kill of all nodes with files to the next success.
};

struct RestartBaseline {
  RestartTimes times;
  // This is set if the store was seen to work with one node and one client.
  std::optional<RestartTimes> times_alone;
};

// What short runs without random faults have shown about a scenario.
struct Baseline {
  // This is set if the servers gain by it, and serve their clients from those disks.
  std::optional<KeptDisks> kept_disks;

  // These two are extrapolated to the scenario's whole duration. They are 0 if the profile needs no
  // baseline, if the scenario must stay as it is, or if it fails even without faults. The other
  // fields are then unknown too.
  std::uint64_t events = 0;
  std::uint64_t requests = 0;
  Duration median_latency;
  Time first_answer_at;
  // The kinds of writes that the first group has made, apart from the most frequent kind.
  std::vector<std::string> rare_writes;
  // The types of the records that the first group has written, and of the messages that its nodes
  // have sent to each other.
  std::vector<std::string> record_kinds;
  std::vector<std::string> message_kinds;
  // Whether its nodes talk to each other, and its quorums can do without one of them. Workers that
  // only talk to a store form no quorum, and a chain that needs all its nodes has no bare one.
  bool forms_quorums = true;
  // It has also written these types, or these kinds of files, after its first answer. So a fault
  // can expect more of them.
  std::vector<std::string> steady_record_kinds;
  // This indexes the groups that have written files, and are not spared.
  std::vector<std::size_t> groups_with_files;

  // Indexes the group that keeps the clients' data. It is empty unless there is exactly one store,
  // and a small one. The fields below are valid only if it is set.
  std::optional<std::size_t> store_group;
  // A busy run may shrink the store to this size: 3 if it was seen to work so, else its own size.
  std::uint32_t min_store_nodes = 0;
  // Whether the store elects a leader only once an election timeout has really passed, even if a
  // fault fires a timer early. Nodes that count ticks, honour a lease or sleep by their own clock
  // do so.
  bool ignores_forced_elections = false;
  // Whether the clients may use a new key for each write. If the store fails the test for that,
  // `why_no_fresh_keys` has a note for the user.
  bool supports_fresh_keys = false;
  std::string why_no_fresh_keys;
};

struct Swept;

// Makes the runs once, when they are first needed. Threads and copies may share the result.
class BaselineRuns {
 public:
  // REQUIRES the same arguments in every call, apart from the seed.
  const Baseline& of(const Scenario& scenario, const Profile& profile) const;

  // Only a run of restarts needs these. The requirement is that of `of`, and that some group has
  // files.
  const RestartBaseline& restarts(const Scenario& scenario, const Profile& profile) const;
  // Names the run under way, for a line of progress, or is null.
  const char* activity() const { return shared_->activity; }

  // Calls `weigh` once, and keeps its result: the share of the seeds for each row of the table.
  using Weights = std::vector<std::uint64_t>;
  const Weights& seed_weights(const Swept& swept, Weights (*weigh)(const Swept&)) const;

 private:
  struct Shared {
    std::mutex mutex;
    std::optional<Baseline> baseline;
    std::optional<RestartBaseline> restarts;
    std::optional<Weights> seed_weights;
    std::atomic<const char*> activity = nullptr;
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

// Leaves the store one node and one client, if the baseline allows that and a short run shows that
// the scenario's present options do too. A drawn option may ask for a replica, for example. Returns
// whether it has done so.
bool shrink_store(Scenario& scenario, const Baseline& baseline, const RestartBaseline& restarts);

// Returns what Baseline::kept_disks would be, without the other trial runs.
std::optional<KeptDisks> tested_kept_disks(const Scenario& scenario);
// Whether a fault needs the first start: it hits a machine before the workload begins, or wipes it.
bool attacks_first_start(const Scenario& scenario);

// Random faults look for bugs, and judge no bound. So by default their clients also meet the first
// election.
void start_clients_at_once(Scenario& scenario);

// Whether a sweep may cut the scenario's duration. That takes a workload without a timetable (a
// script, a stop time, a rate curve, or replayed arrivals), whose later part would be
// lost. The scenario must also not ask for statistics, quorum_liveness or stable_leader.
bool may_be_shortened(const Scenario& scenario);

}  // namespace ballast
