// The results of a sweep: a row for each run, and totals that can be added across shards.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/measure/latency.h"
#include "sim/measure/over_runs.h"
#include "sim/run/run.h"
#include "sim/sweep/plan.h"

namespace ballast {

// The summary of one run.
struct SweepRow {
  std::uint64_t run = 0;  // see SweepRuns
  std::uint64_t cell = 0;
  std::uint64_t seed = 0;
  Verdict verdict = Verdict::inconclusive;
  std::string failure;      // the failure_id() of a violation
  std::string property;     // the first violated property
  std::string how;          // the kinds of faults that fired
  std::string sentence;     // the violation, or why the run is inconclusive
  std::string missed;       // the first bound of `expect` that the run has missed
  std::string csv;          // the row from the column `seed` on, with a newline
  bool as_expected = true;  // by the scenario
  bool starved = false;     // see RunOutcome::is_starved()
  bool repeated = false;
  bool diverged = false;  // the repetition had another outcome
  std::uint64_t events = 0;
  std::uint64_t sim_ns = 0;
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t open = 0;  // at the end of a run
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dropped = 0;
  std::uint64_t faults = 0;
  bool has_idle_faults = false;  // see RunOutcome::idle_faults
  MetricTotals metrics;          // those of SweepPlan::metrics
  Histogram failovers;
  bool ends_in_failover = false;
  bool ends_in_outage = false;
  std::optional<Outage> outage;  // the longest
  std::optional<Duration> recovery;
  std::vector<GoalTally> goals;
  std::vector<CheckTally> undecided;          // the checks that decided nothing, and say why
  std::vector<std::string> warnings, unused;  // see RunOutcome
};
// `random_faults` says whether the nemesis generated the faults.
SweepRow sweep_row(const SweepPlan& plan, std::uint64_t run, std::uint64_t cell,
                   const Scenario& scenario, const RunOutcome& outcome, bool random_faults);

// The first line of runs.csv, from `seed` on.
std::string row_heading(const SweepPlan& plan);

// The first run with some outcome, kept as an example.
struct Example {
  std::uint64_t run = 0;
  std::uint64_t seed = 0;
  std::string sentence;
  std::string failure;  // the failure_id() of a violation
  static constexpr auto fields = Fields{
      field("run", &Example::run).needed(), field("seed", &Example::seed).needed(),
      field("sentence", &Example::sentence).needed(), field("failure", &Example::failure).needed()};
};

// The totals of one coverage goal.
struct GoalTotal {
  std::string algorithm;
  std::string goal;
  std::uint64_t runs = 0;   // runs that reached the goal
  std::uint64_t count = 0;  // times reached, over all runs
  std::uint64_t open = 0;   // runs whose options made the goal reachable
  bool demanded = true;     // see GoalTally
  bool is_missed() const { return count == 0 && open > 0; }
  static constexpr auto fields = Fields{field("algorithm", &GoalTotal::algorithm).needed(),
                                        field("goal", &GoalTotal::goal).needed(),
                                        field("runs", &GoalTotal::runs).needed(),
                                        field("count", &GoalTotal::count).needed(),
                                        field("open", &GoalTotal::open).needed(),
                                        field("demanded", &GoalTotal::demanded).needed()};
};
// Adds `more` to `sum`, matching the goals by algorithm and name.
void add_goals(std::vector<GoalTotal>& sum, const std::vector<GoalTotal>& more);

// A check that decided nothing in some runs, and the reason in the first of them.
struct UndecidedTotal {
  std::string check;
  std::uint64_t runs = 0;
  Example first;
  static constexpr auto fields = Fields{field("check", &UndecidedTotal::check).needed(),
                                        field("runs", &UndecidedTotal::runs).needed(),
                                        field("first", &UndecidedTotal::first).needed()};
};

struct CellTotals {
  std::uint64_t held = 0;
  std::uint64_t violated = 0;
  std::uint64_t inconclusive = 0;
  std::uint64_t starved = 0;      // of the inconclusive runs
  std::uint64_t as_expected = 0;  // runs with the verdict that their scenario expects
  std::uint64_t missed = 0;       // runs that missed a bound of `expect`
  std::uint64_t events = 0;
  std::uint64_t sim_ns = 0;
  std::uint64_t invoked = 0;
  std::uint64_t ok = 0;
  std::uint64_t open = 0;  // at the end of a run
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dropped = 0;
  std::uint64_t faults = 0;
  std::optional<Example> first_violated;
  std::optional<Example> first_missed;
  std::optional<Example> first_inconclusive;  // of those that were not starved
  std::optional<Example> first_starved;
  std::vector<UndecidedTotal> undecided;  // sorted by check
  std::uint64_t with_idle_faults = 0;     // runs
  MetricTotals metrics;                   // those of SweepPlan::metrics
  Histogram failovers;
  Histogram outages;                 // the longest of each run
  std::uint64_t final_outages = 0;   // runs that ended during an outage
  std::uint64_t open_failovers = 0;  // runs that ended during a failover
  std::optional<Example> worst_outage;
  Histogram recoveries;  // from healing to the first answer in the liveness check
  std::vector<GoalTotal> goals;
  std::vector<std::string> warnings;  // of any run, sorted
  std::vector<std::string> unused;    // in every run

  std::uint64_t runs() const { return held + violated + inconclusive; }
  std::uint64_t judged() const { return held + violated; }
  // Without a fault, a failed request or a failover, the outages are only the usual waits.
  bool had_trouble() const {
    return faults + metrics.requests.failed.count() + failovers.count() + open_failovers > 0;
  }
  // The first run that keeps this cell from a pass without being violated; nothing if there is
  // none. A starved run is one only if no run has shown the work that it lacks.
  const std::optional<Example>& doubt() const {
    return first_inconclusive || judged() > 0 ? first_inconclusive : first_starved;
  }
  void add(const SweepRow& row);
  void add(const CellTotals& other);

  static constexpr auto fields =
      Fields{field("held", &CellTotals::held).needed(),
             field("violated", &CellTotals::violated).needed(),
             field("inconclusive", &CellTotals::inconclusive).needed(),
             field("starved", &CellTotals::starved).needed(),
             field("as_expected", &CellTotals::as_expected).needed(),
             field("missed", &CellTotals::missed),
             field("first_missed", &CellTotals::first_missed),
             field("events", &CellTotals::events).needed(),
             field("sim_ns", &CellTotals::sim_ns).needed(),
             field("invoked", &CellTotals::invoked).needed(),
             field("ok", &CellTotals::ok).needed(),
             field("open", &CellTotals::open).needed(),
             field("elections", &CellTotals::elections).needed(),
             field("decisions", &CellTotals::decisions),
             field("crashes", &CellTotals::crashes).needed(),
             field("dropped", &CellTotals::dropped).needed(),
             field("faults", &CellTotals::faults).needed(),
             field("first_violated", &CellTotals::first_violated).needed(),
             field("first_inconclusive", &CellTotals::first_inconclusive).needed(),
             field("first_starved", &CellTotals::first_starved).needed(),
             field("undecided", &CellTotals::undecided).needed(),
             field("with_idle_faults", &CellTotals::with_idle_faults).needed(),
             field("failovers", &CellTotals::failovers).needed(),
             field("outages", &CellTotals::outages).needed(),
             field("final_outages", &CellTotals::final_outages).needed(),
             field("open_failovers", &CellTotals::open_failovers).needed(),
             field("worst_outage", &CellTotals::worst_outage).needed(),
             field("recoveries", &CellTotals::recoveries).needed(),
             field("coverage", &CellTotals::goals).needed(),
             field("warnings", &CellTotals::warnings),
             field("unused", &CellTotals::unused),
             field("metrics", &CellTotals::metrics).needed()};

 private:
  void add_outages(const Histogram& more, const std::optional<Example>& worst);
  // REQUIRES that the new runs are not counted yet.
  void add_program_notes(const std::vector<std::string>& their_warnings,
                         const std::vector<std::string>& their_unused);
  void add_undecided(const UndecidedTotal& more);
};

// A distinct failure: all violated runs with one cause. `how`, `cell` and `shrunk` describe the
// first of these runs.
struct FailureKind {
  std::string id;
  std::string property;
  std::string how;
  std::uint64_t runs = 0;
  std::uint64_t cell = 0;
  Example first;
  std::string shrunk;                   // the smallest schedule found, in words
  std::string signature = {};           // of that schedule; see shrunk_signature()
  std::vector<std::string> same = {};   // the ids of the kinds that have joined this one
  std::vector<std::string> story = {};  // of real servers, in short

  static constexpr auto fields = Fields{field("id", &FailureKind::id).needed(),
                                        field("property", &FailureKind::property).needed(),
                                        field("how", &FailureKind::how).needed(),
                                        field("runs", &FailureKind::runs).needed(),
                                        field("cell", &FailureKind::cell).needed(),
                                        field("first", &FailureKind::first).needed(),
                                        field("shrunk", &FailureKind::shrunk).needed(),
                                        field("signature", &FailureKind::signature),
                                        field("same", &FailureKind::same),
                                        field("story", &FailureKind::story)};
};

// The totals of a sweep. Rows must be added in run order; parts may be added in any order.
struct SweepTotals {
  // At most this many distinct failures get a directory.
  static constexpr std::size_t max_written = 20;

  std::vector<CellTotals> cells;
  std::vector<FailureKind> kinds;  // in the order of their first runs
  std::uint64_t repeated = 0;
  std::uint64_t diverged = 0;  // repeated runs that had another outcome
  std::optional<Example> first_diverged;

  void add(const SweepRow& row);
  void add(const SweepTotals& other);  // REQUIRES the same number of cells
  // Counts a run whose repetition had another outcome.
  void note_divergence(const Example& example);

  // Joins each kind to the first one with its signature, unless some kinds were not shrunk for
  // their number. Comes last: runs.csv keeps the ids that the runs had before shrinking.
  void join_same_kinds();

  CellTotals sum() const;
  std::vector<GoalTotal> goals() const;  // of all cells together
  // The kind with this id, or null.
  FailureKind* find(const std::string& id);
  std::size_t written() const { return kinds.size() < max_written ? kinds.size() : max_written; }

  static constexpr auto fields = Fields{
      field("cells", &SweepTotals::cells).needed(), field("kinds", &SweepTotals::kinds).needed(),
      field("determinism_checks", &SweepTotals::repeated).needed(),
      field("diverged", &SweepTotals::diverged).needed(),
      field("first_diverged", &SweepTotals::first_diverged).needed()};

 private:
  std::map<std::string, std::size_t>
      places_;  // indexes into `kinds` by id, filled lazily by find()
};

// Returns the folder of a failure, relative to the directory of the sweep.
std::string failure_folder(const FailureKind& kind);

// Each of these is stored as one compact string, because a sweep may have thousands of cells.
void write_json(JsonWriter& w, const Histogram& histogram);
bool read(const Value& v, Histogram& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const OverRuns& runs);
bool read(const Value& v, OverRuns& out, Reader& r, const Limits& limits = {});

}  // namespace ballast
