#include "sim/sweep/result.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/text.h"

namespace ballast {

SweepResult::SweepResult(const SweepPart& part) : part_(part), sum_(part.totals.sum()) {
  for (const SweepCell& cell : plan().cells) {
    // The cells of a file are adjacent.
    if (!files_.empty() && files_.back().name == cell.file) continue;
    files_.push_back({cell.file, judge_file(cell.file)});
  }
}

SweepResult::FileVerdict SweepResult::verdict_of(const SweepCell& cell) const {
  for (const File& file : files_) {
    if (file.name == cell.file) return file.verdict;
  }
  return FileVerdict::inconclusive;
}

std::string SweepResult::why_template_is_untested() const {
  // A violation ends the commands of its run.
  if (sum_.violated > 0 || sum_.tallies.commands.empty()) return {};
  if (plan().has_random_faults() && sum_.fired_fault_count == 0) return "no fault fired";
  std::vector<std::string> names;
  for (const CommandTally& each : sum_.tallies.commands) {
    if (each.never_finishes()) names.push_back(visible(each.command));
  }
  return names.empty() ? "" : first_few(names) + " never finished";
}

Verdict SweepResult::verdict() const {
  Verdict verdict = Verdict::held;
  const auto has_no_run = [](const CellTotals& cell) { return cell.runs() == 0; };
  if (inconclusive_example() || std::ranges::any_of(totals().cells, has_no_run) ||
      sum_.conclusive_runs() == 0 || has_too_few_runs() || misses_required_goals() ||
      !why_template_is_untested().empty()) {
    verdict = Verdict::inconclusive;
  }
  for (const CorpusCase& each : part_.corpus) {
    if (each.result == CorpusResult::regression) return Verdict::violated;
    if (!is_passing(each.result)) verdict = Verdict::inconclusive;
  }
  return sum_.violated > 0 ? Verdict::violated : verdict;
}

std::optional<ExampleRun> SweepResult::inconclusive_example() const {
  std::optional<ExampleRun> first;
  for (const CellTotals& cell : totals().cells) {
    if (cell.inconclusive_example() && (!first || cell.inconclusive_example()->run < first->run))
      first = cell.inconclusive_example();
  }
  return first;
}

SweepResult::FileVerdict SweepResult::judge_file(std::string_view name) const {
  CellTotals file_totals;
  bool expects_violation = false;
  std::uint64_t expected_violations = 0;
  bool has_inconclusive_cell = false;
  bool is_unexpectedly_inconclusive = false;
  for (std::size_t i = 0; i < plan().cells.size(); ++i) {
    if (plan().cells[i].file != name) continue;
    const std::optional<Verdict>& expected = plan().cells[i].expect;
    const CellTotals& cell = part_.totals.cells[i];
    file_totals.held += cell.held;
    file_totals.violated += cell.violated;
    file_totals.inconclusive += cell.inconclusive;
    file_totals.runs_missing_bound += cell.runs_missing_bound;
    if (expected == Verdict::violated) expected_violations += cell.as_expected;
    has_inconclusive_cell = has_inconclusive_cell || cell.inconclusive_example();
    is_unexpectedly_inconclusive =
        is_unexpectedly_inconclusive || cell.runs() == 0 ||
        holds_unexpectedly(plan().cells[i], cell) ||
        (cell.inconclusive_example() && expected != Verdict::inconclusive);
    expects_violation = expects_violation || expected == Verdict::violated;
  }
  if (plan().expect_violation) {
    if (file_totals.violated > 0) return FileVerdict::as_expected;
    return file_totals.held > 0 && !has_inconclusive_cell ? FileVerdict::held_unexpectedly
                                                          : FileVerdict::inconclusive;
  }
  if (file_totals.violated > expected_violations) return FileVerdict::violated;
  if (file_totals.runs_missing_bound > 0) return FileVerdict::missed_bound;
  // A bug need not show with every seed, so one expected violation is enough for the whole file.
  if (expected_violations > 0) return FileVerdict::as_expected;
  if (expects_violation && file_totals.held > 0) return FileVerdict::held_unexpectedly;
  return is_unexpectedly_inconclusive ? FileVerdict::inconclusive : FileVerdict::as_expected;
}

bool SweepResult::as_expected() const {
  return std::all_of(files_.begin(), files_.end(),
                     [](const File& file) { return file.verdict == FileVerdict::as_expected; });
}

// A sweep of one run is exempt, because no single run reaches every goal.
std::size_t SweepResult::missed_goal_count() const {
  if (sum_.runs() <= 1) return 0;
  std::vector<GoalTotal> goals;
  for (std::size_t i = 0; i < plan().cells.size(); ++i) {
    if (!plan().cells[i].profile.empty()) add_goals(goals, part_.totals.cells[i].goals);
  }
  return static_cast<std::size_t>(
      std::count_if(goals.begin(), goals.end(),
                    [](const GoalTotal& goal) { return goal.demanded && goal.is_missed(); }));
}

bool holds_unexpectedly(const SweepCell& cell, const CellTotals& totals) {
  return cell.expect == Verdict::inconclusive && cell.profile.empty() &&
         totals.held == totals.runs();
}

bool is_passing(CorpusResult result) {
  return result == CorpusResult::held || result == CorpusResult::reproduced ||
         result == CorpusResult::same_violation || result == CorpusResult::skipped ||
         result == CorpusResult::stale;
}

}  // namespace ballast
