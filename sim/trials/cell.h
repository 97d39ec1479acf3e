// The sum over the runs of a cell. Sums can be added in any order, and that of a single run is one
// of them; see row.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/run/claim.h"
#include "sim/run/run.h"
#include "sim/trials/cell_plan.h"

namespace ballast {

// The first run with some outcome, kept as an example.
struct ExampleRun {
  std::uint64_t run = 0;
  std::uint64_t seed = 0;
  std::string sentence;
  std::string failure;  // A violated run has its failure_id() here.
  // If the sentence describes a violation, or says why a run is inconclusive or a check is
  // undecided, this is its code.
  std::string code = {};
  RunVariant variant = {};
  static constexpr auto fields = Fields{field("run", &ExampleRun::run).needed(),
                                        field("seed", &ExampleRun::seed).needed(),
                                        field("sentence", &ExampleRun::sentence).needed(),
                                        field("failure", &ExampleRun::failure).needed(),
                                        field("code", &ExampleRun::code),
                                        field("variant", &ExampleRun::variant)};
};

// Sums up what the runs of a cell have said of one claim.
struct ClaimTotal {
  ClaimKind kind = ClaimKind::check;
  std::string name;
  // These three count the runs with each state.
  std::uint64_t met = 0;
  std::uint64_t exempt = 0;
  std::uint64_t starved = 0;
  // This is the latest ClaimState that a run has given the claim. An unexpected break outranks an
  // expected one.
  ClaimState worst = ClaimState::idle;
  bool is_expected = false;
  std::uint64_t runs_with_worst = 0;
  std::optional<ExampleRun> first_with_worst = {};  // A claim that is only met has none.

  static constexpr auto fields = Fields{field("kind", &ClaimTotal::kind).needed(),
                                        field("name", &ClaimTotal::name).needed(),
                                        field("met", &ClaimTotal::met),
                                        field("exempt", &ClaimTotal::exempt),
                                        field("starved", &ClaimTotal::starved),
                                        field("worst", &ClaimTotal::worst).needed(),
                                        field("expected", &ClaimTotal::is_expected),
                                        field("runs", &ClaimTotal::runs_with_worst),
                                        field("first", &ClaimTotal::first_with_worst)};
};
// Adds the totals of a second run with the same seed, so that each claim still counts once.
void join_claims(std::vector<ClaimTotal>& of_seed, const std::vector<ClaimTotal>& more);

// How many faults of one kind, such as "crash", have fired.
struct FaultCount {
  std::string kind;
  std::uint64_t count = 0;
  static constexpr auto fields = Fields{field("kind", &FaultCount::kind).needed(),
                                        field("count", &FaultCount::count).needed()};
};

// The totals of one coverage goal. It was reached `count` times in `runs` different runs. A run's
// options may rule a goal out, so it counts as missed only if some run could have reached it.
struct GoalTotal {
  std::string algorithm;  // This is empty for an assertion, whose message is the goal.
  std::string goal;
  std::uint64_t runs = 0;
  std::uint64_t count = 0;
  std::uint64_t reachable_runs = 0;
  bool demanded = true;  // Some run of a large sweep is expected to reach the goal.
  bool is_missed() const { return count == 0 && reachable_runs > 0; }
  // Returns "raft.split_vote", or the message of an assertion in quotes.
  std::string label() const;
  static constexpr auto fields = Fields{field("algorithm", &GoalTotal::algorithm).needed(),
                                        field("goal", &GoalTotal::goal).needed(),
                                        field("runs", &GoalTotal::runs).needed(),
                                        field("count", &GoalTotal::count).needed(),
                                        field("open", &GoalTotal::reachable_runs).needed(),
                                        field("demanded", &GoalTotal::demanded).needed()};
};
// Adds `more` to `sum`, matching the goals by algorithm and name.
void add_goals(std::vector<GoalTotal>& sum, const std::vector<GoalTotal>& more);

// A check that decided nothing in some runs, or a metric that was not exact, and the reason in the
// first of them.
struct UndecidedTotal {
  std::string name;
  std::uint64_t runs = 0;
  ExampleRun first;
  static constexpr auto fields = Fields{field("name", &UndecidedTotal::name).needed(),
                                        field("runs", &UndecidedTotal::runs).needed(),
                                        field("first", &UndecidedTotal::first).needed()};
};

struct FailureCount {
  FailureLabel label;
  std::uint64_t count = 0;
  BALLAST_DESCRIBE(FailureCount, label, count);
};

// The totals over the runs of one cell, or of several cells together.
struct CellTotals {
  // The first five members count runs. Each run is held, violated or inconclusive. `starved` is a
  // part of `inconclusive`, and `runs_missing_bound` counts those that missed a bound of `expect`.
  std::uint64_t held = 0;
  std::uint64_t violated = 0;
  std::uint64_t inconclusive = 0;
  std::uint64_t starved = 0;
  std::uint64_t runs_missing_bound = 0;
  std::uint64_t undecided_runs = 0;  // These have broken no claim, but have left one undecided.
  std::uint64_t events = 0;
  std::uint64_t sim_ns = 0;
  std::uint64_t invoked_operations = 0;
  std::uint64_t ok_operations = 0;
  std::uint64_t open_operations = 0;  // These operations had no outcome when their run ended.
  std::uint64_t abandoned_operations = 0;
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dropped_messages = 0;
  std::uint64_t fired_fault_count = 0;
  std::vector<FaultCount> fired_faults;  // They are sorted by the name of the kind.
  std::vector<ClaimTotal> claims;        // A sum has them sorted by kind and name.
  std::optional<ExampleRun> first_violated;
  std::optional<ExampleRun> first_missed_bound;
  std::optional<ExampleRun> first_inconclusive;  // It is never a starved run.
  std::optional<ExampleRun> first_starved;
  // These three are sorted by their names. A metric is listed if the user has asked for it, or if
  // it is a guardrail with a lower limit.
  std::vector<UndecidedTotal> undecided_checks;
  std::vector<UndecidedTotal> inexact_metrics;
  std::vector<FailureCount> failures;
  std::uint64_t runs_with_idle_faults = 0;
  MetricTotals metrics;
  Histogram failovers;
  std::uint64_t runs_with_failover = 0;
  Histogram outages;  // Each run contributes its longest outage.
  // This has the same outages after rounded_up_outage(). The buckets of `outages` do not end at
  // round numbers, so it cannot tell 20 s from 20.1 s, which is just where a fault of 20 s puts
  // them.
  Histogram rounded_outages;
  std::uint64_t runs_ending_in_outage = 0;
  std::uint64_t runs_ending_in_failover = 0;
  std::optional<ExampleRun> worst_outage;
  Histogram recoveries;  // Each is the time from healing to the first answer.
  std::vector<GoalTotal> goals;
  ProgramTallies tallies;
  // Programs and real servers report these. A warning is kept, in sorted order, if any run has it.
  // A file or pattern counts as unused only if it was unused in every run.
  std::vector<Note> warnings;
  std::vector<std::string> unused_files_and_patterns;

  std::uint64_t runs() const { return held + violated + inconclusive; }
  std::uint64_t conclusive_runs() const { return held + violated; }
  // Without a fault, a failed request or a failover, the outages are only the usual waits.
  bool had_faults_or_failures() const {
    return fired_fault_count + metrics.requests.failed + failovers.count() +
               runs_ending_in_failover >
           0;
  }
  // Counts the runs that do not show that the bounds hold.
  std::uint64_t misses() const { return runs_missing_bound + undecided_runs; }
  void add(const CellTotals& other);

  static constexpr auto fields =
      Fields{field("held", &CellTotals::held).needed(),
             field("violated", &CellTotals::violated).needed(),
             field("inconclusive", &CellTotals::inconclusive).needed(),
             field("starved", &CellTotals::starved).needed(),
             field("claims", &CellTotals::claims).needed(),
             field("missed", &CellTotals::runs_missing_bound),
             field("undecided_runs", &CellTotals::undecided_runs),
             field("first_missed", &CellTotals::first_missed_bound),
             field("events", &CellTotals::events).needed(),
             field("sim_ns", &CellTotals::sim_ns).needed(),
             field("invoked", &CellTotals::invoked_operations).needed(),
             field("ok", &CellTotals::ok_operations).needed(),
             field("open", &CellTotals::open_operations).needed(),
             field("abandoned", &CellTotals::abandoned_operations),
             field("elections", &CellTotals::elections).needed(),
             field("decisions", &CellTotals::decisions),
             field("crashes", &CellTotals::crashes).needed(),
             field("dropped", &CellTotals::dropped_messages).needed(),
             field("faults", &CellTotals::fired_fault_count).needed(),
             field("faults_by_kind", &CellTotals::fired_faults),
             field("first_violated", &CellTotals::first_violated).needed(),
             field("first_inconclusive", &CellTotals::first_inconclusive).needed(),
             field("first_starved", &CellTotals::first_starved).needed(),
             field("undecided", &CellTotals::undecided_checks).needed(),
             field("inexact", &CellTotals::inexact_metrics),
             field("failures", &CellTotals::failures),
             field("with_failover", &CellTotals::runs_with_failover),
             field("with_idle_faults", &CellTotals::runs_with_idle_faults).needed(),
             field("failovers", &CellTotals::failovers).needed(),
             field("outages", &CellTotals::outages).needed(),
             field("rounded_outages", &CellTotals::rounded_outages).needed(),
             field("final_outages", &CellTotals::runs_ending_in_outage).needed(),
             field("open_failovers", &CellTotals::runs_ending_in_failover).needed(),
             field("worst_outage", &CellTotals::worst_outage).needed(),
             field("recoveries", &CellTotals::recoveries).needed(),
             field("coverage", &CellTotals::goals).needed(),
             field("tallies", &CellTotals::tallies),
             field("warnings", &CellTotals::warnings),
             field("unused", &CellTotals::unused_files_and_patterns),
             field("metrics", &CellTotals::metrics).needed()};
};

// Keeps the example with the lower run number.
void keep_earliest(std::optional<ExampleRun>& kept, const std::optional<ExampleRun>& other);

// Returns the first of 1, 2, 5, 10, 20, 50 ns and so on that is at least this long.
Duration rounded_up_outage(Duration outage);

}  // namespace ballast
