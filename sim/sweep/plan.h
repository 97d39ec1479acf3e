// The plan of a sweep: its cells, and the seeds with which every cell runs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/fault/profile.h"
#include "sim/protocol/checking/meter.h"
#include "sim/run/trace_level.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/calm_runs.h"
#include "sim/trials/seeds.h"

namespace ballast {

// A cell is one scenario file at one point of the grid.
struct SweepCell {
  std::string file;
  std::vector<std::string> values;     // one for each path of the grid
  std::string name;                    // of the scenario
  std::vector<std::string> arguments;  // "--set", "loss=2%", ...: turn the file into this cell
  std::string digest;                  // of the resolved scenario and the profile
  std::optional<Verdict> expect;
  std::string profile;                  // the profile of random faults as JSON; empty for none
  std::vector<std::string> notes = {};  // on the settings of the scenario
  std::string decided_line = {};        // with which a user's store would state its decisions

  static constexpr auto fields = Fields{field("file", &SweepCell::file).needed(),
                                        field("values", &SweepCell::values).needed(),
                                        field("name", &SweepCell::name).needed(),
                                        field("arguments", &SweepCell::arguments).needed(),
                                        field("digest", &SweepCell::digest).needed(),
                                        field("expect", &SweepCell::expect).needed(),
                                        field("profile", &SweepCell::profile).needed(),
                                        field("notes", &SweepCell::notes),
                                        field("decided_line", &SweepCell::decided_line)};
  friend bool operator==(const SweepCell&, const SweepCell&) = default;
};

// All settings that affect the output of a sweep. Parts can be merged only if their plans are
// equal.
struct SweepPlan {
  std::string tool;   // name and version
  std::string build;  // digest of the executable; builds of one version may differ
  std::string seeds;
  std::vector<std::string> paths;  // of the grid
  std::vector<SweepCell> cells;
  std::vector<Metric> metrics;
  std::vector<std::string> asked_metrics;  // those of --metrics and of `expect`
  std::string corpus;                      // a directory; empty for none
  std::string place;                       // the directory of the result below results/
  bool fail_fast = false;
  bool until_covered = false;
  bool expect_violation = false;
  std::uint64_t min_runs = 1;
  TraceLevel trace = TraceLevel::messages;  // for the recorded failures
  std::uint64_t trace_cap = 0;

  static constexpr auto fields =
      Fields{field("tool", &SweepPlan::tool).needed(),
             field("build", &SweepPlan::build).needed(),
             field("seeds", &SweepPlan::seeds).needed(),
             field("paths", &SweepPlan::paths).needed(),
             field("cells", &SweepPlan::cells).needed(),
             field("metrics", &SweepPlan::metrics).needed(),
             field("asked_metrics", &SweepPlan::asked_metrics).needed(),
             field("corpus", &SweepPlan::corpus).needed(),
             field("place", &SweepPlan::place).needed(),
             field("fail_fast", &SweepPlan::fail_fast).needed(),
             field("until_covered", &SweepPlan::until_covered).needed(),
             field("expect_violation", &SweepPlan::expect_violation).needed(),
             field("min_runs", &SweepPlan::min_runs).needed(),
             field("trace", &SweepPlan::trace).needed(),
             field("trace_cap", &SweepPlan::trace_cap).needed()};

  // Whether the sweep has one file and no grid.
  bool single() const { return cells.size() == 1 && paths.empty(); }
};

// A shard is the share of a sweep that one process runs. Runs are numbered by cell, then by seed;
// shard I of N takes the numbers congruent to I - 1 modulo N. Every shard thus gets an equal share
// of every cell.
struct Shard {
  static constexpr std::uint64_t most = 100'000;

  std::uint64_t index = 1;  // from 1 to count
  std::uint64_t count = 1;

  // Returns the name of the shard's directory: "3-of-8".
  std::string name() const { return std::to_string(index) + "-of-" + std::to_string(count); }

  static constexpr auto fields =
      Fields{field("index", &Shard::index).at_least(1).needed(),
             field("count", &Shard::count).at_least(1).at_most(most).needed()};
  friend bool operator==(const Shard&, const Shard&) = default;
};

// Orders the runs and their rows: all cells with the first seed, then all with the second, and so
// on. A sweep that stops early has thus covered the cells evenly.
class SweepRuns {
 public:
  SweepRuns(std::uint64_t cells, SeedList seeds) : cells_(cells), seeds_(std::move(seeds)) {}

  std::uint64_t size() const { return cells_ * seeds_.size(); }
  std::uint64_t cell(std::uint64_t run) const { return run % cells_; }
  std::uint64_t seed(std::uint64_t run) const { return seeds_[run / cells_]; }
  // Returns the shard, from 1 to `count`, to which a run belongs.
  std::uint64_t shard(std::uint64_t run, std::uint64_t count) const {
    return serial(run) % count + 1;
  }
  bool belongs(std::uint64_t run, const Shard& of) const {
    return shard(run, of.count) == of.index;
  }
  // Counts the runs of a shard.
  std::uint64_t size(const Shard& shard) const {
    return (size() + shard.count - shard.index) / shard.count;
  }
  // Whether the run is executed twice, to check determinism.
  bool repeated(std::uint64_t run) const { return serial(run) % repeat_every == 0; }

 private:
  // About 5 % of the runs are repeated. A prime spreads them evenly over the shards.
  static constexpr std::uint64_t repeat_every = 19;

  // See Shard.
  std::uint64_t serial(std::uint64_t run) const { return cell(run) * seeds_.size() + run / cells_; }

  std::uint64_t cells_;
  SeedList seeds_;
};

struct LoadedPlan {
  SweepPlan plan;
  std::vector<Scenario> scenarios;               // by cell
  std::vector<std::optional<Profile>> profiles;  // by cell
  std::vector<CalmRuns> calm_runs;               // by cell
  SeedList seeds;

  // Adds a cell whose file, values and arguments are set, and derives its other members. REQUIRES
  // that `seeds` is set.
  void add_cell(SweepCell cell, Scenario scenario, std::optional<Profile> profile);

  SweepRuns runs() const { return {plan.cells.size(), seeds}; }
  bool has_random_faults(std::uint64_t cell) const {
    return profiles[static_cast<std::size_t>(cell)].has_value();
  }
  // Returns the scenario of one run, including its random faults.
  Scenario scenario(std::uint64_t cell, std::uint64_t seed) const;
};

// Names a cell: "network.loss=5% nodes.server.count=3". The file comes first if there are several
// files or no grid.
std::string label(const SweepPlan& plan, const SweepCell& cell);

// The cell's arguments for a shell, each with a leading space. --program is consent, and a cell may
// come from a stranger's part, so the reader must give the command in the variable PROGRAM.
std::string printed_arguments(const SweepCell& cell);

// Returns the command that repeats one run: "ballast run FILE --seed N ...".
std::string run_command(const SweepCell& cell, std::uint64_t seed);

}  // namespace ballast
