// Reduces a failing run to a small scenario with the same failure, and explains each remaining
// item.
//
// The search first makes the faults explicit, with the times and nodes at which they fired. An
// early edit changes all later events, so a rare failure survives hardly any single removal. The
// search therefore looks for the failure again in ever smaller runs (search_again.cc). Then it
// repeats systematic passes until none succeeds: remove nodes, faults, requests and messages; reset
// options; round times and values. Every accepted candidate is a complete scenario that ran and
// showed the same failure (cause.h).
//
// A candidate never allows more misbehaviour than the user's scenario, or it could show another
// bug, and a right fix would fail. So a setting goes back only to the user's value, or to
// an ideal one, and the user's own times never come closer together (spacing.h).
//
// Start reading at strategy.cc, which has the order of the passes. passes.h says what each pass
// does, and search.h runs their candidates.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/cause.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

// Limits a search. A member that is 0 sets no limit.
struct ShrinkBudget {
  // This counts the units of sim/base/work_meter.h, so the result is the same on every machine.
  std::uint64_t work = 0;
  // This is wall-clock time. It is set only if the user has asked for a time.
  std::uint64_t milliseconds = 0;
};

// A sweep may spend this much work on each failure, which takes a built-in algorithm about ten
// seconds on two cores.
inline constexpr std::uint64_t usual_shrink_work = 20'000'000;
// Returns that budget, or a larger one for real servers, where it would pay for only a few runs.
std::uint64_t shrink_work_for(const Scenario& scenario);

struct ShrinkOptions {
  // The search and the ablation may each spend this budget.
  ShrinkBudget budget = {.work = usual_shrink_work};
  // Whether shrink() fills in ShrinkResult::ablation, which says why each item is needed.
  bool explain = true;
  // Points to the scenario before a profile varied it. If null, every setting may be the user's.
  const Scenario* user_scenario = nullptr;
  // If this is set, it is called after each run that counts, by one thread at a time.
  std::function<void()> progress = {};
};

// The size of a scenario, as shrinking measures it.
struct ScheduleSize {
  std::uint32_t nodes = 0;  // Clients do not count as nodes here.
  std::uint32_t clients = 0;
  std::uint64_t faults = 0;
  std::uint64_t operations = 0;
  bool has_random_workload = false;
  std::uint64_t messages = 0;  // Only lost, duplicated or explicitly delayed messages count.
  Duration duration;

  // A random workload counts as one item, however many operations it begins.
  std::uint64_t items() const {
    return faults + operations + messages + (has_random_workload ? 1 : 0);
  }
};

// The effect of removing one item.
//   holds         the verdict is `held`
//   inconclusive  the run shows nothing either way, and `detail` says why
//   violated      the failure remains, unless an item of `redundant_with` is removed too
//   other_cause   the run fails with another cause; `detail` is the property if that differs too
//   not_tried     the search was cut short before it had made all runs for this item
struct Ablation {
  enum class Answer : std::uint8_t { holds, inconclusive, violated, other_cause, not_tried };
  std::string item;  // The item is spelled as in a scenario file.
  Answer answer = Answer::not_tried;
  std::string detail;
  std::vector<std::string> redundant_with;
  bool only_shifts_events = false;  // It holds, but other seeds fail without the item too.
};

// Says why a search has ended. Unless it is complete, a smaller scenario may exist.
BALLAST_ENUM(ShrinkEnd, complete, work_spent, time_over, interrupted);

struct ShrinkResult {
  // False if the explicit schedule does not reproduce the failure, or if the search has ended
  // before it could tell. Nothing is removed then.
  bool reproduced = false;
  Scenario scenario;
  RunOutcome outcome;
  ScheduleSize before;
  ScheduleSize after;
  // Counts the candidates that a search with one job would have run.
  std::uint64_t runs = 0;
  // Counts the candidates that were rejected because they failed with another cause.
  std::uint64_t other_cause_runs = 0;
  ShrinkEnd ended = ShrinkEnd::interrupted;
  std::vector<Ablation> ablation;

  bool is_complete() const { return ended == ShrinkEnd::complete; }
};

// REQUIRES that the outcome comes from a run of `failing` and holds a violation. If the work is
// cancelled, this returns the best scenario so far. Unless that happens or time runs out, the
// result is the same on every machine and for any number of jobs.
ShrinkResult shrink(const Scenario& failing, const RunOutcome& outcome,
                    const ShrinkOptions& options, WorkerPool& pool);

// Reruns the scenario without each fault, operation and scripted message. REQUIRES the same as
// shrink().
std::vector<Ablation> ablation(const Scenario& failing, const RunOutcome& outcome,
                               const ShrinkOptions& options, WorkerPool& pool);

// Returns a clause such as "time ran out".
std::string to_text(ShrinkEnd ended);
// Returns the comment lines at the top of shrunk.json.
std::vector<std::string> shrunk_file_comments(const ShrinkResult& shrunk);
// Returns a text that begins like "3 of 41 faults, 2 of 180 operations".
std::string to_text(const ScheduleSize& after, const ScheduleSize& before);

}  // namespace ballast
