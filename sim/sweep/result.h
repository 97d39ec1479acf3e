// Judges a whole sweep from its totals.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/sweep/part.h"

namespace ballast {

// A whole sweep, from one process or from merged parts.
class SweepResult {
 public:
  explicit SweepResult(const SweepPart& part);

  const SweepPart& part() const { return part_; }
  const SweepPlan& plan() const { return part_.plan; }
  const SweepTotals& totals() const { return part_.totals; }
  const CellTotals& sum() const { return sum_; }

  // The sweep is violated if any run is. Otherwise it is inconclusive if it has a doubt, if it has
  // too few runs, or if it lacks goals.
  Verdict verdict() const;
  // The first of the cells' doubts; see CellTotals::doubt().
  std::optional<Example> doubt() const;
  // Counts the demanded coverage goals that no run with random faults reached. Cells with only
  // hand-written faults are not expected to reach every goal.
  std::size_t missed_goals() const;
  // Missed goals are advice, unless the user has asked for them with --until-covered.
  bool lacks_goals() const { return plan().until_covered && missed_goals() > 0; }
  bool too_few() const { return sum_.runs() < plan().min_runs; }

  // Compares all cells of a file with the expectation: --expect violation, else the scenario's
  // `expect`, else that every run holds.
  enum class FileVerdict : std::uint8_t {
    as_expected,
    violated,
    missed,
    held_instead,
    inconclusive
  };
  struct File {
    std::string name;
    FileVerdict verdict = FileVerdict::as_expected;
  };
  const std::vector<File>& files() const { return files_; }  // in command-line order
  FileVerdict verdict_of(const SweepCell& cell) const;       // of the cell's file
  bool as_expected() const;                                  // true if every file is

 private:
  FileVerdict judge_file(std::string_view name) const;

  const SweepPart& part_;
  CellTotals sum_;
  std::vector<File> files_;
};

// Whether a corpus entry leaves the verdict of the sweep as it is.
bool is_good(CorpusResult result);

}  // namespace ballast
