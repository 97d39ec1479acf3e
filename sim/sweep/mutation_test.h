// The benchmark of the tool itself: a default sweep must find every mutant, and must report no
// violation in a correct algorithm.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/nemesis/profile.h"
#include "sim/sweep/bug_catalogue.h"
#include "sim/sweep/shrink/shrink.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

// Selects the checks: all of them, those of properties that clients can observe, or only the check
// of the client history.
BALLAST_ENUM(CheckSelection, all, clients, history);

struct MutationTestOptions {
  Profile profile;
  CheckSelection checks = CheckSelection::all;
  std::uint64_t trials = 21;
  std::uint64_t events_per_trial = 10'000'000;
  // The failure of each mutant's first trial is shrunk for this long. Zero disables shrinking.
  std::uint64_t shrink_milliseconds = 0;
};

// A trial runs one seed after another until it finds a violation or has spent its budget.
struct MutantResult {
  const MutantInfo* mutant = nullptr;
  std::uint64_t trials = 0;
  // A trial kills the mutant if it finds a violation. Each such trial has its seed here.
  std::vector<std::uint64_t> killing_seeds = {};
  // These percentiles cover all trials, including those that found nothing.
  std::uint64_t median_events = 0;
  std::uint64_t p95_events = 0;
  std::uint64_t milliseconds = 0;
  // Counts the killing trials by the first property that they violated.
  std::map<std::string, std::uint64_t> properties = {};
  // Whether every failing seed gave the same run a second time.
  bool replayed = true;
  std::optional<ShrinkResult> shrunk = {};
  bool as_expected = false;

  bool found_in_most_trials() const { return 2 * killing_seeds.size() > trials; }
};

// Searches for a violation in `base`, the scenario that runs the mutant.
MutantResult test_mutant(const MutantInfo& mutant, Scenario base,
                         const MutationTestOptions& options, WorkerPool& pool);

// A control sweeps the algorithm without its mutant, and should find no violation.
struct ControlResult {
  std::uint64_t runs = 0;
  std::uint64_t events = 0;
  std::uint64_t inconclusive = 0;
  std::vector<std::string> false_alarms = {};
};

// Sweeps a correct algorithm for at least this many events. Every violation is a false alarm.
ControlResult run_control(Scenario base, std::uint64_t events, const MutationTestOptions& options,
                          WorkerPool& pool);

// Returns the default profile without one technique ("no-swarm"), to measure the value of that
// technique. Returns nothing for an unknown name.
std::optional<Profile> ablated_profile(std::string_view name);

}  // namespace ballast
