// The plan of a sweep: its cells, and the seeds with which every cell runs.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/output/record/trace_level.h"
#include "sim/trials/cell_plan.h"
#include "sim/trials/seeds.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

// All settings that affect the output of a sweep. Parts can be merged only if their plans are
// equal.
struct SweepPlan {
  // `tool` holds the name and the version. Two builds of one version may behave differently, so
  // `build` holds a digest of the executable.
  std::string tool;
  std::string build;
  std::string seeds;
  // Each axis of the grid varies one setting, such as "network.loss".
  std::vector<std::string> axis_paths;
  std::vector<std::string> axis_names;  // People read these in place of the paths.
  std::vector<CellSpec> cells;
  std::vector<Metric> metrics;
  // The user has named these metrics in --metrics or in `expect`, so tables always show them.
  std::vector<std::string> asked_metrics;
  // The sweep first replays the past failures in this directory, unless the name is empty.
  std::string corpus;
  // Without --out, the result goes to this folder below results/: "raft/sweep-1..100".
  std::string result_folder;
  bool fail_fast = false;
  bool until_covered = false;  // The sweep stops once every coverage goal has been reached.
  bool expect_violation = false;
  std::uint64_t min_runs = 1;
  std::optional<Ratio> may_miss = {};  // This share of the runs of a cell may miss a bound.
  // The trace settings apply only when a failure is run again to record it.
  TraceLevel trace = TraceLevel::messages;
  std::uint64_t trace_cap = 0;  // See RecordingOptions::trace_cap.

  static constexpr auto fields =
      Fields{field("tool", &SweepPlan::tool).needed(),
             field("build", &SweepPlan::build).needed(),
             field("seeds", &SweepPlan::seeds).needed(),
             field("paths", &SweepPlan::axis_paths).needed(),
             field("names", &SweepPlan::axis_names).needed(),
             field("cells", &SweepPlan::cells).needed(),
             field("metrics", &SweepPlan::metrics).needed(),
             field("asked_metrics", &SweepPlan::asked_metrics).needed(),
             field("corpus", &SweepPlan::corpus).needed(),
             field("place", &SweepPlan::result_folder).needed(),
             field("fail_fast", &SweepPlan::fail_fast).needed(),
             field("until_covered", &SweepPlan::until_covered).needed(),
             field("expect_violation", &SweepPlan::expect_violation).needed(),
             field("min_runs", &SweepPlan::min_runs).needed(),
             field("may_miss", &SweepPlan::may_miss),
             field("trace", &SweepPlan::trace).needed(),
             field("trace_cap", &SweepPlan::trace_cap).needed()};

  // Whether the sweep has one file and no grid.
  bool is_single_scenario() const { return cells.size() == 1 && axis_paths.empty(); }
  // Whether the cells are different settings, whose failure probabilities must not be pooled.
  bool is_grid() const { return cells.size() > 1 && !axis_paths.empty(); }
  // Whether a profile adds faults to some cell.
  bool has_random_faults() const;
  // Whether a label must name the file, because there are several or there is no grid.
  bool labels_name_files() const {
    return axis_paths.empty() || cells.front().file != cells.back().file;
  }
  // A grid that asks for metrics is a measurement, and not a search for bugs.
  bool reports_coverage() const {
    return until_covered || axis_paths.empty() || asked_metrics.empty();
  }
};

// A shard is the share of a sweep that one process runs. The runs are dealt to the shards in turn,
// first all seeds of the first cell, then those of the second, and so on. Every shard thus gets an
// equal share of every cell.
struct Shard {
  static constexpr std::uint64_t max_count = 100'000;

  std::uint64_t index = 1;  // Shards are numbered from 1 to `count`.
  std::uint64_t count = 1;

  // Returns the name of the shard's directory: "3-of-8".
  std::string name() const { return std::to_string(index) + "-of-" + std::to_string(count); }

  static constexpr auto fields =
      Fields{field("index", &Shard::index).at_least(1).needed(),
             field("count", &Shard::count).at_least(1).at_most(max_count).needed()};
  friend bool operator==(const Shard&, const Shard&) = default;
};

// Orders the runs and their rows: all cells with the first seed, then all with the second, and so
// on. A sweep that stops early has thus covered the cells evenly.
class RunNumbering {
 public:
  RunNumbering(std::uint64_t cells, SeedList seeds)
      : cell_count_(cells), seeds_(std::move(seeds)) {}
  explicit RunNumbering(const SweepPlan& plan)
      : RunNumbering(plan.cells.size(), SeedList::parse(plan.seeds)) {}

  std::uint64_t size() const { return cell_count_ * seeds_.size(); }
  std::uint64_t cell(std::uint64_t run) const { return run % cell_count_; }
  std::uint64_t seed(std::uint64_t run) const { return seeds_[run / cell_count_]; }
  // Returns the shard, from 1 to `count`, to which a run belongs.
  std::uint64_t shard(std::uint64_t run, std::uint64_t count) const {
    return cell_major_index(run) % count + 1;
  }
  bool belongs(std::uint64_t run, const Shard& owner) const {
    return shard(run, owner.count) == owner.index;
  }
  // Counts the runs of a shard.
  std::uint64_t size(const Shard& shard) const {
    return (size() + shard.count - shard.index) / shard.count;
  }
  // Whether the run is executed twice, to check determinism.
  bool is_repeated(std::uint64_t run) const { return cell_major_index(run) % repeat_every == 0; }

 private:
  // About 5 % of the runs are repeated. A prime spreads them evenly over the shards.
  static constexpr std::uint64_t repeat_every = 19;

  // Numbers the runs by cell first, and then by seed. If shards were dealt by run number, each of
  // two shards would get just one of two cells.
  std::uint64_t cell_major_index(std::uint64_t run) const {
    return cell(run) * seeds_.size() + run / cell_count_;
  }

  std::uint64_t cell_count_;
  SeedList seeds_;
};

// A plan together with the scenarios that are needed to run it.
struct LoadedPlan {
  SweepPlan plan;
  std::vector<CellPlan> cells;  // Their specs are plan.cells.

  // Adds a described cell, with the notes that only a sweep has.
  void add_cell(CellPlan cell);
  // Chooses the duration of the cells that leave it open; see sim/trials/settling.h. Also
  // gives kept disks to those without a profile, if they gain by them.
  void settle_cells(std::uint64_t likely_seeds, WorkerPool& pool);

  const CellPlan& cell_of(std::uint64_t run) const { return cells[run % cells.size()]; }
};

// The cells of one file are the sides of a comparison, and those of different files are not.
std::vector<std::span<CellPlan>> cells_by_file(std::span<CellPlan> cells);

// Names a cell: "loss=5% count=3". The file comes first if SweepPlan::labels_name_files().
std::string cell_label(const SweepPlan& plan, const CellSpec& cell);

}  // namespace ballast
