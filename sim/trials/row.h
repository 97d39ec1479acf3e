// What one run contributes to the results of sweep, compare, frontier or curve.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/run/usage.h"
#include "sim/trials/cell.h"

namespace ballast {

// Says how a run has coped with the load in its window; see sim/curve/load_point.h.
struct LoadFigures {
  std::uint64_t invoked = 0;
  std::uint64_t refused = 0;  // by admission control
  // The trend of the open requests over the window; negative if they fell. Batches make their
  // number swing, so its values at the two ends would mislead.
  std::int64_t backlog_growth = 0;
  // The backlog would have grown by this much at the pace of the first quarter of the run.
  std::int64_t earlier_growth = 0;
  std::uint64_t mean_backlog = 0;
  std::uint64_t arrivals_at_servers = 0;  // Counts each attempt at each tier.
  bool has_given_up = false;
  bool misses_faults = false;  // They recur so rarely that the run has not waited for them.
  std::vector<std::vector<BusiestNode>> busiest = {};  // by group, and then by Resource
  BALLAST_DESCRIBE(LoadFigures, invoked, refused, backlog_growth, earlier_growth, mean_backlog,
                   arrivals_at_servers, has_given_up, misses_faults, busiest);
};

// The sentence of a row describes its violation, or says why it is inconclusive.
struct RunRow : ExampleRun {
  Verdict verdict = Verdict::inconclusive;
  // A violated run names its first violated property, and the kinds of faults that fired:
  // "partition, crash", "random faults" or "no fault".
  std::string property;
  std::string fault_kinds;
  std::string known_as;  // See Violation::known_as.
  CellTotals totals;     // These are the totals of this run alone.
  // The n-th element is a fingerprint of the first 2^n requests, if the command compares them.
  std::vector<std::uint64_t> jobs;
  LoadFigures load;

  // REQUIRES the metrics with which the row was made.
  MetricValue value(std::span<const Metric> metrics, std::size_t index) const;
  // Counts the run as one that has missed a bound, or as undecided, by `totals.claims`.
  void count_claims();

  static constexpr auto fields =
      ExampleRun::fields +
      Fields{field("verdict", &RunRow::verdict), field("property", &RunRow::property),
             field("how", &RunRow::fault_kinds), field("known_as", &RunRow::known_as),
             field("totals", &RunRow::totals),   field("jobs", &RunRow::jobs),
             field("load", &RunRow::load)};
};

// Identifies a run among those of its command.
struct RunPlace {
  std::uint64_t seed = 0;
  std::uint64_t index_of_seed = 0;  // in the list of seeds
  std::uint64_t number = 0;         // Runs are numbered seed by seed, and then by their cells.
};

// `random_faults` says whether the nemesis has generated the faults.
RunRow row_of(const Scenario& scenario, const RunOutcome& outcome, std::span<const Metric> metrics,
              RunPlace place, bool random_faults = false, RunVariant variant = {});

// Lists the kinds of faults that fired, in order. Random faults are too many to list.
std::string fired_fault_kinds(const RunOutcome& outcome);
inline constexpr const char* random_fault_kinds = "random faults";

}  // namespace ballast
