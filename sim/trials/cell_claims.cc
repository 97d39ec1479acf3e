#include "sim/trials/cell_claims.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"

namespace ballast {
namespace {

// One run that has broken a claim, or has left it undecided, decides for the whole cell. The runs
// that are left out must be fewer than those that have met it.
CellClaim claim_over_runs(const ClaimTotal& total) {
  CellClaim claim{{total.kind, total.name, ClaimState::met}};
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
  claim.why = Note(is_decisive ? NoteCode("claim_not_met") : NoteCode("claim_not_judged"),
                   formatted("{} is {}; seed {}{}: {}", claim.title(), extent, first.seed,
                             first.variant.is_as_written ? " as written" : "", first.sentence))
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

// Random faults may well remove the reason for which a scenario is inconclusive.
CellClaim expect_no_verdict(std::vector<CellClaim>& claims, const CellSpec& cell,
                            const CellTotals& totals) {
  for (Claim& each : claims) each.is_expected |= each.is_open() && totals.runs() > 0;
  const bool is_refuted = cell.profile.empty() && totals.held == totals.runs();
  return demand(
      ClaimKind::expectation, "expect", "not_as_expected",
      is_refuted ? "every run has held, but the scenario expects to be inconclusive" : "");
}

// A bound that holds while the queues still fill may not hold for long.
void doubt_unsettled_bound(const CellSpec& spec, const CellTotals& totals, CellClaim& claim) {
  if (claim.kind != ClaimKind::bound || claim.state != ClaimState::met || spec.has_settled_pilot ||
      totals.metrics.steadiness.is_settled())
    return;
  claim.state = ClaimState::undecided;
  claim.why = Note("not_settled",
                   formatted("{} has held for {}, but the runs have not settled; set a duration to "
                             "judge that span",
                             claim.title(), spec.length))
                  .with("claim", claim.title());
}

bool exceeds(std::uint64_t runs, Ratio share, const CellTotals& totals) {
  return Wide{runs} * share.denominator > Wide{totals.runs()} * share.numerator;
}

}  // namespace

CellClaim demand(ClaimKind kind, std::string name, NoteCode code, const std::string& why_not,
                 ClaimState otherwise) {
  if (why_not.empty()) return {{kind, std::move(name), ClaimState::met}};
  return {{kind, std::move(name), otherwise, Note(code, why_not)}};
}

std::vector<CellClaim> claims_of_cell(const CellSpec& spec, const CellTotals& totals,
                                      bool wants_any_violation, Ratio may_miss) {
  std::vector<CellClaim> claims;
  const bool are_misses_allowed =
      totals.misses() > 0 && !exceeds(totals.misses(), may_miss, totals);
  for (ClaimTotal each : totals.claims) {
    if (each.kind == ClaimKind::bound && are_misses_allowed) each.worst = ClaimState::met;
    doubt_unsettled_bound(spec, totals, claims.emplace_back(claim_over_runs(each)));
  }
  claims.push_back(
      demand(ClaimKind::work, "most runs remain", "too_few_verdicts", why_too_few_remain(totals)));
  if (!claims.back().passes()) claims.back().example = totals.first_starved;
  if (spec.expect == Verdict::inconclusive && !wants_any_violation)
    claims.push_back(expect_no_verdict(claims, spec, totals));
  for (CellClaim& each : claims) {
    if (each.example) each.command = run_command(spec, each.example->seed, each.example->variant);
  }
  return claims;
}

CellClaim expect_violation(std::vector<CellClaim>& claims, bool wants_any) {
  const bool is_found = std::ranges::any_of(claims, [&](const Claim& each) {
    return verdict_of(each) == Verdict::violated && (wants_any || each.is_expected);
  });
  // A claim has only its worst end, so another violation of it hides the expected one.
  const std::string why_not =
      std::ranges::contains(claims, Verdict::violated, [](const Claim& c) { return verdict_of(c); })
          ? "a run has another violation than the expected one"
          : "no run has the violation that is expected";
  const bool is_refuted = wants_any && std::ranges::none_of(claims, &Claim::is_open);
  for (Claim& each : claims) each.is_expected |= each.is_open() ? is_found : wants_any;
  return demand(ClaimKind::expectation, "expect", "not_as_expected", is_found ? "" : why_not,
                is_refuted ? ClaimState::broken : ClaimState::undecided);
}

CellStanding standing_of(const CellSpec& spec, const CellTotals& totals, Ratio may_miss) {
  if (totals.violated > 0 || exceeds(totals.runs_missing_bound, may_miss, totals))
    return CellStanding::breaks;
  const auto is_open_as_a_whole = [](const CellClaim& each) {
    return each.is_open() && each.why->code != "claim_not_met";
  };
  return exceeds(totals.misses(), may_miss, totals) ||
                 std::ranges::any_of(claims_of_cell(spec, totals, false, may_miss),
                                     is_open_as_a_whole)
             ? CellStanding::undecided
             : CellStanding::holds;
}

}  // namespace ballast
