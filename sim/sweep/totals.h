// The results of a sweep: a line for each run, and totals that can be added across shards.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/sweep/plan.h"
#include "sim/trials/judge.h"

namespace ballast {

// A run of a sweep.
struct SweepRun {
  RunRow row;
  std::string csv =
      {};  // This is the line of runs.csv from the column `seed` on, with its newline.
  // Some runs are executed twice to check determinism. They have diverged if the two lines differ.
  bool repeated = false;
  bool diverged = false;
};
std::string run_columns_line(const SweepPlan& plan, const JudgedRun& run);
// The header line of runs.csv, and the columns that identify a row's cell. The prefix is empty or
// ends in a comma.
std::string csv_header(const SweepPlan& plan);
std::string csv_prefix(const SweepPlan& plan, std::uint64_t cell);

// A distinct failure: violated runs with one cause that are not known to need different faults; see
// results/needs.h. The members describe the first of these runs. Once that is shrunk, the sentence,
// the kinds of faults and the story are those of the shrunk run.
struct FailureKind {
  // So many of the later runs may be rerun to see whether they show another bug.
  static constexpr std::size_t max_later_runs = 63;

  std::string id;
  std::string property;
  std::string fault_kinds;
  std::uint64_t runs = 0;
  std::uint64_t cell = 0;
  ExampleRun first;
  // Describes the smallest schedule found. It is empty if the failure was not shrunk.
  std::string shrunk_schedule;
  // These two are set once shrinking has finished. See symptom_id() and needs_of().
  std::string symptom = {};
  std::vector<FaultFamily> needs = {};
  std::vector<ExampleRun> later_runs = {};
  // The first run is recorded without the faults of these families, which other failures need.
  std::vector<FaultFamily> left_out = {};
  // SweepTotals::join_alike_kinds() has merged these kinds into this one.
  std::vector<std::string> joined_ids = {};
  // The terminal shows these lines; see in_short().
  std::vector<std::string> story = {};
  std::string known_as = {};  // See Violation::known_as.
  // Ctrl-C came before the failure had its folder. Such a part is incomplete, so no file stores
  // this.
  bool is_recording_interrupted = false;

  // Whether shrinking has shown that both have the same symptom, and cannot be told apart by taking
  // away what one of them needs.
  bool is_like(const FailureKind& other) const;
  // Returns the id for those runs of this kind that turn out to need other faults.
  std::string id_of_rest() const;

  static constexpr auto fields = Fields{field("id", &FailureKind::id).needed(),
                                        field("property", &FailureKind::property).needed(),
                                        field("how", &FailureKind::fault_kinds).needed(),
                                        field("runs", &FailureKind::runs).needed(),
                                        field("cell", &FailureKind::cell).needed(),
                                        field("first", &FailureKind::first).needed(),
                                        field("shrunk", &FailureKind::shrunk_schedule).needed(),
                                        field("symptom", &FailureKind::symptom),
                                        field("needs", &FailureKind::needs),
                                        field("later", &FailureKind::later_runs),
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

  void add(const SweepRun& run);
  void add(const SweepTotals& other);  // REQUIRES the same number of cells.
  // Counts a run whose repetition had another outcome.
  void note_divergence(const ExampleRun& example);

  // Adds a kind with a new id at the place of its first run.
  void insert(FailureKind kind);
  // One bug may fail with several ids. This function merges each kind into the first one that is
  // like it. It does nothing if there are more than max_recorded_kinds, since the others were not
  // shrunk. Call it after the last add(): rows and runs.csv keep the ids that the runs had before.
  void join_alike_kinds();

  CellTotals sum() const;
  // Adds up the coverage goals of all cells.
  std::vector<GoalTotal> goals() const;
  // Returns the kind with this id, or null.
  FailureKind* find(const std::string& id);
  auto recorded_kinds(this auto& self) {
    return std::span(self.kinds).first(std::min(self.kinds.size(), max_recorded_kinds));
  }

  static constexpr auto fields = Fields{
      field("cells", &SweepTotals::cells).needed(), field("kinds", &SweepTotals::kinds).needed(),
      field("determinism_checks", &SweepTotals::repeated).needed(),
      field("diverged", &SweepTotals::diverged).needed(),
      field("first_diverged", &SweepTotals::first_diverged).needed()};

 private:
  void add_kind(FailureKind kind);

  // find() extends this index of `kinds` lazily. Code that reorders `kinds` must clear it.
  std::map<std::string, std::size_t> index_by_id_;
};

// Returns the folder of a failure, relative to the directory of the sweep.
std::string failure_folder(const FailureKind& kind);

}  // namespace ballast
