// The results of a sweep: a row for each run, and totals that can be added across shards.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/measure/latency.h"
#include "sim/measure/over_runs.h"
#include "sim/run/run.h"
#include "sim/sweep/claim_totals.h"
#include "sim/sweep/plan.h"

namespace ballast {

// How many faults of one kind, such as "crash", have fired.
struct FaultCount {
  std::string kind;
  std::uint64_t count = 0;
  static constexpr auto fields = Fields{field("kind", &FaultCount::kind).needed(),
                                        field("count", &FaultCount::count).needed()};
};

// The summary of one run.
struct SweepRow {
  std::uint64_t run = 0;  // See RunNumbering.
  std::uint64_t cell = 0;
  std::uint64_t seed = 0;
  Verdict verdict = Verdict::inconclusive;
  std::string failure;  // A violated run has its failure_id() here.
  // A violated run names its first violated property, and the kinds of faults that fired:
  // "partition, crash", "random faults" or "no fault".
  std::string property;
  std::string fault_kinds;
  // The sentence describes the violation, or says why the run is inconclusive.
  std::string sentence;
  std::string code;      // This is the code of that violation or reason.
  std::string known_as;  // See Violation::known_as.
  RunVariant variant;
  std::vector<ClaimTotal> claims;
  // Holds the line of runs.csv from the column `seed` on, with its newline.
  std::string csv;
  bool starved = false;  // Random faults have left the run too little work for a verdict.
  // Some runs are executed twice to check determinism. They have diverged if the two lines of
  // runs.csv differ.
  bool repeated = false;
  bool diverged = false;
  std::uint64_t events = 0;
  std::uint64_t sim_ns = 0;
  std::uint64_t invoked_operations = 0;
  std::uint64_t ok_operations = 0;
  std::uint64_t open_operations = 0;  // These operations had no outcome when their run ended.
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dropped_messages = 0;
  std::uint64_t fired_fault_count = 0;
  std::vector<FaultCount> fired_faults;  // They are sorted by the name of the kind.
  bool has_idle_faults = false;          // Some fault met no request.
  MetricTotals metrics;                  // The order is that of SweepPlan::metrics.
  Histogram failovers;
  bool ends_in_failover = false;
  bool ends_in_outage = false;
  std::optional<Outage> longest_outage;
  std::optional<Duration> recovery;
  std::vector<GoalTally> goals;
  ProgramTallies tallies;
  // These checks are no claims, have decided nothing in this run, and give a reason.
  std::vector<CheckTally> undecided_checks;
  std::vector<Note> warnings;  // Programs and real servers report these two.
  std::vector<std::string> unused_files_and_patterns;
};
// `random_faults` says whether the nemesis generated the faults.
SweepRow sweep_row(const SweepPlan& plan, std::uint64_t run, std::uint64_t cell,
                   const Scenario& scenario, const RunOutcome& outcome, bool random_faults,
                   RunVariant variant = {});

// The first line of runs.csv, from `seed` on.
std::string run_columns_header(const SweepPlan& plan);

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

// A check that decided nothing in some runs, and the reason in the first of them.
struct UndecidedTotal {
  std::string check;
  std::uint64_t runs = 0;
  ExampleRun first;
  static constexpr auto fields = Fields{field("check", &UndecidedTotal::check).needed(),
                                        field("runs", &UndecidedTotal::runs).needed(),
                                        field("first", &UndecidedTotal::first).needed()};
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
  std::uint64_t events = 0;
  std::uint64_t sim_ns = 0;
  std::uint64_t invoked_operations = 0;
  std::uint64_t ok_operations = 0;
  std::uint64_t open_operations = 0;  // These operations had no outcome when their run ended.
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dropped_messages = 0;
  std::uint64_t fired_fault_count = 0;
  std::vector<FaultCount> fired_faults;  // They are sorted by the name of the kind.
  std::vector<ClaimTotal> claims;
  std::optional<ExampleRun> first_violated;
  std::optional<ExampleRun> first_missed_bound;
  std::optional<ExampleRun> first_inconclusive;  // It is never a starved run.
  std::optional<ExampleRun> first_starved;
  std::vector<UndecidedTotal> undecided_checks;  // They are sorted by the name of the check.
  std::uint64_t runs_with_idle_faults = 0;
  MetricTotals metrics;  // The order is that of SweepPlan::metrics.
  Histogram failovers;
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
  void add(const SweepRow& row);
  void add(const CellTotals& other);

  static constexpr auto fields =
      Fields{field("held", &CellTotals::held).needed(),
             field("violated", &CellTotals::violated).needed(),
             field("inconclusive", &CellTotals::inconclusive).needed(),
             field("starved", &CellTotals::starved).needed(),
             field("claims", &CellTotals::claims).needed(),
             field("missed", &CellTotals::runs_missing_bound),
             field("first_missed", &CellTotals::first_missed_bound),
             field("events", &CellTotals::events).needed(),
             field("sim_ns", &CellTotals::sim_ns).needed(),
             field("invoked", &CellTotals::invoked_operations).needed(),
             field("ok", &CellTotals::ok_operations).needed(),
             field("open", &CellTotals::open_operations).needed(),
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

 private:
  void add_outages(const Histogram& more, const std::optional<ExampleRun>& worst);
  // REQUIRES that the new runs are not counted yet.
  void add_program_notes(const std::vector<Note>& new_warnings,
                         const std::vector<std::string>& new_unused);
  void add_goals_and_tallies(const SweepRow& row);
  void add_undecided(const UndecidedTotal& more);
};

// Lists the kinds of faults that fired, in order. Random faults are too many to list.
std::string fired_fault_kinds(const RunOutcome& outcome);
inline constexpr const char* random_fault_kinds = "random faults";

// A distinct failure: all violated runs with one cause. All members but `runs` and `joined_ids`
// describe the first of these runs. Once that is shrunk, the sentence, the kinds of faults and the
// story are those of the shrunk run.
struct FailureKind {
  std::string id;
  std::string property;
  std::string fault_kinds;
  std::uint64_t runs = 0;
  std::uint64_t cell = 0;
  ExampleRun first;
  // Describes the smallest schedule found. It is empty if the failure was not shrunk.
  std::string shrunk_schedule;
  // Holds the shrunk_signature(), if the run had random faults and shrinking has finished.
  std::string signature = {};
  // SweepTotals::join_kinds_by_signature() has merged these kinds into this one.
  std::vector<std::string> joined_ids = {};
  // A failure of real servers has a short story here, which the terminal shows.
  std::vector<std::string> story = {};
  std::string known_as = {};  // See Violation::known_as.
  // Ctrl-C came before the failure had its folder. Such a part is incomplete, so no file stores
  // this.
  bool is_recording_interrupted = false;

  static constexpr auto fields = Fields{field("id", &FailureKind::id).needed(),
                                        field("property", &FailureKind::property).needed(),
                                        field("how", &FailureKind::fault_kinds).needed(),
                                        field("runs", &FailureKind::runs).needed(),
                                        field("cell", &FailureKind::cell).needed(),
                                        field("first", &FailureKind::first).needed(),
                                        field("shrunk", &FailureKind::shrunk_schedule).needed(),
                                        field("signature", &FailureKind::signature),
                                        field("same", &FailureKind::joined_ids),
                                        field("story", &FailureKind::story),
                                        field("known_as", &FailureKind::known_as)};
};

// The totals of a sweep. Rows must be added in run order; parts may be added in any order.
struct SweepTotals {
  // Only the first distinct failures are recorded and shrunk, because each costs a directory and up
  // to the whole budget of shrinking.
  static constexpr std::size_t max_recorded_kinds = 20;

  std::vector<CellTotals> cells;
  std::vector<FailureKind> kinds;  // They are sorted by their first runs.
  // Counts the runs that were executed twice to check determinism, and those of them that differed.
  std::uint64_t repeated = 0;
  std::uint64_t diverged = 0;
  std::optional<ExampleRun> first_diverged;

  void add(const SweepRow& row);
  void add(const SweepTotals& other);  // REQUIRES the same number of cells.
  // Counts a run whose repetition had another outcome.
  void note_divergence(const ExampleRun& example);

  // One bug may fail with several ids, whose runs then shrink to the same signature. This function
  // merges each kind into the first one with its signature. It does nothing if there are more than
  // max_recorded_kinds, since the others were not shrunk. Call it after the last add(): rows and
  // runs.csv keep the ids that the runs had before shrinking.
  void join_kinds_by_signature();

  CellTotals sum() const;
  // Adds up the coverage goals of all cells.
  std::vector<GoalTotal> goals() const;
  // Returns the kind with this id, or null.
  FailureKind* find(const std::string& id);
  std::size_t recorded_kind_count() const {
    return kinds.size() < max_recorded_kinds ? kinds.size() : max_recorded_kinds;
  }

  static constexpr auto fields = Fields{
      field("cells", &SweepTotals::cells).needed(), field("kinds", &SweepTotals::kinds).needed(),
      field("determinism_checks", &SweepTotals::repeated).needed(),
      field("diverged", &SweepTotals::diverged).needed(),
      field("first_diverged", &SweepTotals::first_diverged).needed()};

 private:
  // find() extends this index of `kinds` lazily. Code that reorders `kinds` must clear it.
  std::map<std::string, std::size_t> index_by_id_;
};

// Returns the folder of a failure, relative to the directory of the sweep.
std::string failure_folder(const FailureKind& kind);

// Each of these is stored as one compact string, because a sweep may have thousands of cells.
void write_json(JsonWriter& w, const Histogram& histogram);
bool read(const Value& v, Histogram& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const OverRuns& runs);
bool read(const Value& v, OverRuns& out, Reader& r, const Limits& limits = {});

// Returns the first of 1, 2, 5, 10, 20, 50 ns and so on that is at least this long.
Duration rounded_up_outage(Duration outage);

}  // namespace ballast
