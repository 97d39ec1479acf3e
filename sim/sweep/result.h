// Judges a whole sweep from its totals.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/sweep/part.h"

namespace ballast {

// A whole sweep, from one process or from merged parts. The SweepPart must outlive this object.
class SweepResult {
 public:
  explicit SweepResult(const SweepPart& part);

  const SweepPart& part() const { return part_; }
  const SweepPlan& plan() const { return part_.plan; }
  const SweepTotals& totals() const { return part_.totals; }
  // Returns the totals of all cells together.
  const CellTotals& sum() const { return sum_; }

  // The sweep is violated if any run is, or if a fixed failure of the corpus is back. Otherwise it
  // is inconclusive if a cell is, if a corpus entry does not pass, or if it lacks runs or goals.
  // This verdict ignores what the scenarios expect; see FileVerdict for that.
  Verdict verdict() const;
  // Returns the earliest run that makes its cell inconclusive; see
  // CellTotals::inconclusive_example().
  std::optional<ExampleRun> inconclusive_example() const;
  // Counts the demanded coverage goals that no run with random faults reached. Cells with only
  // hand-written faults are not expected to reach every goal.
  std::size_t missed_goal_count() const;
  // Missed goals are advice, unless the user has asked for them with --until-covered.
  bool misses_required_goals() const { return plan().until_covered && missed_goal_count() > 0; }
  // Returns a reason if a template's command was killed or skipped in each run in which it had its
  // turn, or if no random fault has fired. Otherwise the text is empty.
  std::string why_template_is_untested() const;
  bool has_too_few_runs() const { return sum_.runs() < plan().min_runs; }

  // Compares all cells of a file with the expectation: --expect violation, else the scenario's
  // `expect`, else that every run holds.
  enum class FileVerdict : std::uint8_t {
    as_expected,
    violated,           // A run has a violation that was not expected.
    missed_bound,       // A run has missed a bound of `expect`.
    held_unexpectedly,  // A violation was expected, but no run has one.
    inconclusive
  };
  struct File {
    std::string name;
    FileVerdict verdict = FileVerdict::as_expected;
  };
  // Returns the files in the order of the command line.
  const std::vector<File>& files() const { return files_; }
  // Returns the verdict of the file to which the cell belongs.
  FileVerdict verdict_of(const SweepCell& cell) const;
  // Whether every file is as expected.
  bool as_expected() const;

 private:
  FileVerdict judge_file(std::string_view name) const;

  const SweepPart& part_;
  CellTotals sum_;
  std::vector<File> files_;
};

// Whether every run of a cell has held, although its scenario expects to be inconclusive. Random
// faults may well remove the reason for that, so only the scenario's own faults count.
bool holds_unexpectedly(const SweepCell& cell, const CellTotals& totals);

// Whether a corpus entry leaves the verdict of the sweep as it is.
bool is_passing(CorpusResult result);

}  // namespace ballast
