// A sweep first makes a few short runs without random faults. They measure the system's pace, and
// show which changes to the scenario its code tolerates.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "sim/nemesis/profile.h"
#include "sim/nemesis/run_mix.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// What short runs without random faults have shown about a scenario.
struct Baseline {
  // These two are extrapolated to the scenario's whole duration. They are 0 if the profile needs no
  // baseline, if the scenario must stay as it is, or if it fails even without faults. The other
  // fields are then unknown too.
  std::uint64_t events = 0;
  std::uint64_t requests = 0;
  Duration median_latency;
  Time first_answer_at;
  // The kinds of writes that the first group has made, apart from the most frequent kind.
  std::vector<std::string> rare_writes;

  // Indexes the group that keeps the clients' data. It is empty unless there is exactly one store,
  // and a small one. The fields below are valid only if it is set.
  std::optional<std::size_t> store_group;
  // A dense run may shrink the store to this size: 3 if it was seen to work so, else its own size.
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

// Makes the runs once, when they are first needed. Threads and copies may share the result.
class BaselineRuns {
 public:
  // REQUIRES the same arguments in every call, apart from the seed.
  const Baseline& of(const Scenario& scenario, const Profile& profile) const;

  // Calls `estimate` once, and keeps its result. The requirement is that of `of`.
  using MixEstimator = RunMix (*)(const Scenario&, const Profile&, const Baseline&);
  const RunMix& mix(const Scenario& scenario, const Profile& profile, MixEstimator estimate) const;

 private:
  struct Shared {
    std::mutex mutex;
    std::optional<Baseline> baseline;
    std::optional<RunMix> mix;
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

// Whether a sweep may cut the scenario's duration. That takes a workload without a timetable (a
// script, a stop time, a rate curve, or replayed arrivals), whose later part would be
// lost. The scenario must also not ask for statistics, quorum_liveness or stable_leader.
bool may_be_shortened(const Scenario& scenario);

}  // namespace ballast
