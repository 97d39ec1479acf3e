#include "sim/sweep/result.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/run/run_claims.h"

namespace ballast {
namespace {

// A run that is exempt from a claim has a verdict on the others only.
std::uint64_t fully_judged_runs(const CellTotals& totals) {
  std::uint64_t exempt = 0;
  for (const ClaimTotal& each : totals.claims) exempt = std::max(exempt, each.exempt);
  return totals.conclusive_runs() - std::min(exempt, totals.held);
}

}  // namespace

SweepResult::SweepResult(const SweepPart& part) : part_(part), sum_(part.totals.sum()) {
  for (const CorpusCase& each : part.corpus)
    claims_.push_back({each.claim(), {}, {}, each.command()});
  const std::vector<CellSpec>& cells = plan().cells;
  // The cells of a file are adjacent.
  for (std::size_t first = 0, end = 0; first < cells.size(); first = end) {
    while (end < cells.size() && cells[end].file == cells[first].file) ++end;
    add_file(first, end);
  }
  add_demands_on_sweep();
}

void SweepResult::add_file(std::size_t first_cell, std::size_t end_cell) {
  std::vector<CellClaim> claims;
  bool expects_violation = plan().expect_violation;
  for (std::size_t cell = first_cell; cell < end_cell; ++cell) {
    std::vector<CellClaim> own =
        claims_of_cell(plan().cells[cell], totals().cells[cell], plan().expect_violation,
                       plan().may_miss.value_or(Ratio{0, 1}));
    for (CellClaim& each : own) each.cell = cell;
    cell_verdicts_.push_back(verdict_of_all(own));
    claims.append_range(own);
    expects_violation |= plan().cells[cell].expect == Verdict::violated;
  }
  if (expects_violation) {
    claims.push_back(expect_violation(claims, plan().expect_violation));
    claims.back().cell = first_cell;
  }
  claims_.append_range(claims);
}

void SweepResult::add_demands_on_sweep() {
  const auto add = [&](ClaimKind kind, std::string name, NoteCode code, const std::string& why_not,
                       ClaimState otherwise = ClaimState::undecided) {
    claims_.push_back(demand(kind, std::move(name), code, why_not, otherwise));
  };
  if (plan().min_runs > 1) {
    std::uint64_t judged = 0;
    for (const CellTotals& cell : part_.totals.cells) judged += fully_judged_runs(cell);
    add(ClaimKind::work, "enough runs", "too_few_runs",
        judged >= plan().min_runs
            ? ""
            : formatted("{} came to a verdict, and --min-runs asks for {}", counted(judged, "run"),
                        with_commas(plan().min_runs)));
  }
  if (plan().until_covered) {
    const auto missed = static_cast<std::uint64_t>(std::ranges::count_if(
        totals().goals(), [](const GoalTotal& goal) { return goal.demanded && goal.is_missed(); }));
    add(ClaimKind::work, "coverage", "goals_missed",
        missed == 0 ? "" : counted(missed, "coverage goal") + " never reached");
  }
  if (!sum_.tallies.commands.empty())
    add(ClaimKind::work, "commands", "template_untested", why_template_is_untested());
  const SweepTotals& all = totals();
  add(ClaimKind::determinism, "deterministic", "not_deterministic",
      all.diverged == 0 ? ""
                        : formatted("{} differed when repeated, first seed {}",
                                    counted(all.diverged, "run"), all.first_diverged->seed),
      ClaimState::broken);
  if (part_.ended == SweepEnd::interrupted)
    add(ClaimKind::completion, "complete", "interrupted", "the sweep was interrupted");
}

// A template has tested nothing if a command was killed or skipped in each run in which it had its
// turn, or if no random fault has fired. A driver may show its work in assertions instead.
std::string SweepResult::why_template_is_untested() const {
  if (sum_.violated > 0) return {};  // A violation ends the commands of its run.
  if (plan().has_random_faults() && sum_.fired_fault_count == 0) return "no fault fired";
  const bool has_passed_assertion =
      std::ranges::count(sum_.claims, drivers_assert_claim, &ClaimTotal::name) > 0;
  std::vector<std::string> names;
  for (const CommandTally& each : sum_.tallies.commands) {
    const bool is_endless_driver =
        has_passed_assertion && each.skipped == 0 && each.command.contains("_driver_");
    if (each.never_finishes() && !is_endless_driver) names.push_back(visible(each.command));
  }
  return names.empty() ? "" : first_few(names) + " never finished";
}

}  // namespace ballast
