#include "sim/sweep/result.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/run/run_claims.h"

namespace ballast {
namespace {

// Returns a claim that is met if there is no reason against it.
SweepClaim demand(ClaimKind kind, std::string name, NoteCode code, const std::string& why_not,
                  ClaimState otherwise = ClaimState::undecided) {
  if (why_not.empty()) return {{kind, std::move(name), ClaimState::met}};
  return {{kind, std::move(name), otherwise, Note(code, why_not)}};
}

// One run that has broken a claim, or has left it undecided, decides for the whole cell. The runs
// that are left out must be fewer than those that have met it.
SweepClaim claim_over_runs(const ClaimTotal& total) {
  SweepClaim claim{{total.kind, total.name, ClaimState::met}};
  const std::uint64_t left_out = total.exempt + total.starved;
  const bool is_decisive = total.worst >= ClaimState::undecided;
  if (!is_decisive && total.met > left_out) return claim;
  claim.state = is_decisive ? total.worst : ClaimState::undecided;
  claim.is_expected = total.is_expected;
  claim.example = total.first_with_worst;
  const ExampleRun first = claim.example.value_or(ExampleRun{});
  std::string extent = formatted("{} in {}", claim.state, counted(total.runs_with_worst, "run"));
  if (!is_decisive) {
    extent = total.met == 0 ? "judged in no run"
                            : formatted("judged in only {} of {}", with_commas(total.met),
                                        counted(total.met + left_out, "run"));
  }
  claim.why =
      Note(is_decisive ? NoteCode("claim_not_met") : NoteCode("claim_not_judged"),
           formatted("{} is {}; seed {}{}: {}", claim.title(), extent, first.seed,
                     first.variant.is_as_written ? " without random faults" : "", first.sentence))
          .with("claim", claim.title())
          .with("seed", first.seed)
          .with("reason", first.code);
  return claim;
}

// Different claims may have starved in different runs.
std::string why_too_few_remain(const CellTotals& totals) {
  if (totals.runs() == 0) return "no run was made";
  if (2 * totals.starved < totals.runs()) return {};
  return formatted("{} of {} are left out, but more than half must remain",
                   with_commas(totals.starved), counted(totals.runs(), "run"));
}

// A run that is exempt from a claim has a verdict on the others only.
std::uint64_t fully_judged_runs(const CellTotals& totals) {
  std::uint64_t exempt = 0;
  for (const ClaimTotal& each : totals.claims) exempt = std::max(exempt, each.exempt);
  return totals.conclusive_runs() - std::min(exempt, totals.held);
}

bool is_violation(const Claim& claim) { return verdict_of(claim) == Verdict::violated; }

// A bug need not show with every seed, nor in every cell. So one expected violation is enough for a
// whole file, and its other runs need no verdict. With `wants_any`, every violation is expected.
SweepClaim expect_violation(std::vector<SweepClaim>& claims, bool wants_any) {
  const bool is_found = std::ranges::any_of(claims, [&](const Claim& each) {
    return is_violation(each) && (wants_any || each.is_expected);
  });
  const bool is_refuted = wants_any && std::ranges::none_of(claims, &Claim::is_open);
  for (Claim& each : claims) each.is_expected |= each.is_open() ? is_found : wants_any;
  return demand(ClaimKind::expectation, "expect", "not_as_expected",
                is_found ? "" : "no run has the violation that is expected",
                is_refuted ? ClaimState::broken : ClaimState::undecided);
}

// Random faults may well remove the reason for which a scenario is inconclusive.
SweepClaim expect_no_verdict(std::vector<SweepClaim>& claims, const SweepCell& cell,
                             const CellTotals& totals) {
  for (Claim& each : claims) each.is_expected |= each.is_open() && totals.runs() > 0;
  const bool is_refuted = cell.profile.empty() && totals.held == totals.runs();
  return demand(
      ClaimKind::expectation, "expect", "not_as_expected",
      is_refuted ? "every run has held, but the scenario expects to be inconclusive" : "");
}

}  // namespace

SweepResult::SweepResult(const SweepPart& part) : part_(part), sum_(part.totals.sum()) {
  for (const CorpusCase& each : part.corpus)
    claims_.push_back({each.claim(), {}, {}, each.command()});
  const std::vector<SweepCell>& cells = plan().cells;
  // The cells of a file are adjacent.
  for (std::size_t first = 0, end = 0; first < cells.size(); first = end) {
    while (end < cells.size() && cells[end].file == cells[first].file) ++end;
    add_file(first, end);
  }
  add_demands_on_sweep();
}

std::vector<SweepClaim> SweepResult::claims_of_cell(std::size_t cell) const {
  const SweepCell& planned = plan().cells[cell];
  const CellTotals& totals = part_.totals.cells[cell];
  std::vector<SweepClaim> claims;
  for (const ClaimTotal& each : totals.claims) claims.push_back(claim_over_runs(each));
  claims.push_back(
      demand(ClaimKind::work, "most runs remain", "too_few_verdicts", why_too_few_remain(totals)));
  if (!claims.back().passes()) claims.back().example = totals.first_starved;
  if (planned.expect == Verdict::inconclusive && !plan().expect_violation)
    claims.push_back(expect_no_verdict(claims, planned, totals));
  for (SweepClaim& each : claims) {
    each.cell = cell;
    if (each.example)
      each.command = run_command(planned, each.example->seed, each.example->variant);
  }
  return claims;
}

void SweepResult::add_file(std::size_t first_cell, std::size_t end_cell) {
  std::vector<SweepClaim> claims;
  bool expects_violation = plan().expect_violation;
  for (std::size_t cell = first_cell; cell < end_cell; ++cell) {
    std::vector<SweepClaim> own = claims_of_cell(cell);
    cell_verdicts_.push_back(verdict_of_all(own));
    std::ranges::move(own, std::back_inserter(claims));
    expects_violation |= plan().cells[cell].expect == Verdict::violated;
  }
  if (expects_violation) {
    claims.push_back(expect_violation(claims, plan().expect_violation));
    claims.back().cell = first_cell;
  }
  std::ranges::move(claims, std::back_inserter(claims_));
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
    const std::size_t missed = missed_goal_count();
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
    const bool is_endless_driver = has_passed_assertion && each.skipped == 0 &&
                                   each.command.find("_driver_") != std::string::npos;
    if (each.never_finishes() && !is_endless_driver) names.push_back(visible(each.command));
  }
  return names.empty() ? "" : first_few(names) + " never finished";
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

}  // namespace ballast
