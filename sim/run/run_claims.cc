#include "sim/run/run_claims.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/work.h"
#include "sim/scenario/notes.h"

namespace ballast {
namespace {

// Returns the checks that the user has asked for. A default check joins once it judges something.
std::vector<std::string> named_checks(const RunView& run) {
  const CheckSpec& spec = run.scenario.check;
  if (!run.demands.checks) return {};
  std::vector<std::string> names;
  if (spec.selects_safety_checks()) names = *spec.safety;
  if (spec.liveness && !spec.liveness->optional) names.emplace_back(Liveness::name);
  if (spec.quorum_liveness) names.emplace_back(QuorumLiveness::name);
  if (spec.stable_leader) names.emplace_back(StableLeader::name);
  for (const EventCheck& each : spec.events) names.emplace_back(event_check_names.at(each.index()));
  return names;
}

// A run on its own has no other runs that could make up for it. Objectives are judged only under
// the scenario's own faults.
Claim unsettled_check(const std::string& name, const RunView& run, const RunOutcome& outcome) {
  const auto tally = std::ranges::find(outcome.checks, name, &CheckTally::property);
  const Note why = tally != outcome.checks.end() && tally->why_undecided
                       ? *tally->why_undecided
                       : Note("nothing_to_judge", "the run gave it nothing to judge");
  const CheckInfo* info = find_check(name);
  const bool is_put_off =
      info != nullptr && info->judges_objectives && !run.demands.judges_objectives;
  const bool is_owed = run.demands.stands_alone && !is_put_off && outcome.violations.empty();
  return {ClaimKind::check, name, is_owed ? ClaimState::starved : ClaimState::idle,
          reason_of_check(name, why)};
}

// An assertion joins when it is first heard. Its failures are violations, unless they are known.
void add_assertions(const RunOutcome& outcome, std::vector<Claim>& claims) {
  for (const AssertionTally& each : outcome.programs.tallies.assertions) {
    const bool can_fail =
        each.kind != AssertionKind::sometimes && each.kind != AssertionKind::reachable;
    if (can_fail && each.failures == 0)
      claims.push_back({ClaimKind::assertion, each.message, ClaimState::met});
  }
}

bool is_of_assertion(const Violation& violation) {
  return violation.property == assertion_property && !violation.promise.empty() &&
         violation.code != command_failed.code;
}

Claim claim_broken_by(const Violation& violation, const Scenario& scenario) {
  const bool is_assertion = is_of_assertion(violation);
  return {is_assertion ? ClaimKind::assertion : ClaimKind::check,
          is_assertion ? violation.promise : violation.property, ClaimState::broken,
          Note("violated", violation.sentence.brief(scenario.node_names()))};
}

bool is_expected_violation(const Violation& violation, const ExpectSpec& expect) {
  return !expect.property || *expect.property == violation.property ||
         (is_of_assertion(violation) && expect.assertion() == violation.promise);
}

// The outcome needs its counts, violations and checks. A claim of the scenario that nobody has
// settled stays open.
std::vector<Claim> claims_of(const RunView& run, const RunOutcome& outcome,
                             const std::vector<Claim>& reported) {
  std::vector<Claim> claims;
  for (const CheckTally& each : outcome.checks) {
    if (each.decided > 0) claims.push_back({ClaimKind::check, each.property, ClaimState::met});
  }
  add_assertions(outcome, claims);
  for (const Claim& each : reported) settle(claims, each);
  for (const Violation& each : outcome.violations)
    settle(claims, claim_broken_by(each, run.scenario));
  for (const std::string& name : named_checks(run)) {
    const auto is_this = [&](const Claim& each) {
      return each.kind == ClaimKind::check && each.name == name;
    };
    if (std::ranges::none_of(claims, is_this))
      claims.push_back(unsettled_check(name, run, outcome));
  }
  if (run.status.is_interrupted) {
    claims.push_back({ClaimKind::completion, "complete", ClaimState::undecided,
                      Note("interrupted", "the run was interrupted")});
  }
  return claims;
}

// Compares the outcome's verdict and claims with what the scenario or the caller expects. Marks the
// claims that end as expected, and adds the expectation as a claim of its own.
void apply_expectation(const RunView& run, RunOutcome& outcome) {
  Expectation& expectation = outcome.expectation;
  const bool wants_any_violation = run.demands.expects_violation;
  if (wants_any_violation) {
    expectation.verdict = Verdict::violated;
    expectation.as_expected = outcome.verdict == Verdict::violated;
  } else if (run.scenario.expect) {
    expectation.verdict = run.scenario.expect->verdict;
    expectation.as_expected = is_as_expected(run.scenario, outcome.verdict, outcome.violations);
  }
  if (expectation.verdict.value_or(Verdict::held) == Verdict::held) return;
  for (Claim& each : outcome.claims) {
    const bool is_missed = each.kind == ClaimKind::bound && each.state == ClaimState::broken;
    each.is_expected = is_missed ? wants_any_violation
                                 : expectation.as_expected && each.kind != ClaimKind::completion;
  }
  Claim claim{ClaimKind::expectation, "expect", ClaimState::met};
  if (!expectation.as_expected) {
    const bool is_refuted = wants_any_violation && outcome.verdict == Verdict::held;
    claim.state = is_refuted ? ClaimState::broken : ClaimState::undecided;
    claim.why = Note("not_as_expected", formatted("the run is {}, but should be {}",
                                                  outcome.verdict, *expectation.verdict));
  }
  outcome.claims.push_back(std::move(claim));
}

// An unfired fault or a missing leader explains more than the metric that it leaves unobserved, and
// that more than a lack of work.
void add_bounds(std::vector<Claim> bounds, Report& report) {
  const bool is_explained = report.has_claim(ClaimState::undecided);
  report.claims.insert(is_explained ? report.claims.end() : report.claims.begin(), bounds.begin(),
                       bounds.end());
}

// A claim that nobody has settled is mostly a consequence, so it counts only as the sole reason.
std::vector<Note> reasons_of(const std::vector<Claim>& reported, const std::vector<Claim>& all) {
  std::vector<Note> reasons;
  for (const Claim& each : std::ranges::any_of(reported, &Claim::is_open) ? reported : all) {
    if (each.is_open() && std::ranges::count(reasons, *each.why) == 0) reasons.push_back(*each.why);
  }
  return reasons;
}

// Violations are part of the fingerprint; the choice of checks is not.
std::uint64_t fingerprint_of(const World& world, const std::vector<Violation>& violations) {
  Fingerprint whole;
  whole.fold(world.fingerprint());
  for (const Violation& violation : violations) fold(whole, violation.property);
  return whole.value();
}

}  // namespace

bool is_as_expected(const Scenario& scenario, Verdict verdict,
                    const std::vector<Violation>& violations) {
  return !scenario.expect ||
         (verdict == scenario.expect->verdict &&
          (violations.empty() || is_expected_violation(violations.front(), *scenario.expect)));
}

RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        MeasuredBounds bounds) {
  outcome.checks = std::move(report.checks);
  outcome.healing = std::move(report.healing);
  outcome.fingerprint = fingerprint_of(run.world, outcome.violations);
  report.add(find_lack_of_work(run, outcome, report));
  add_bounds(judge_bounds(run, outcome, bounds), report);
  outcome.claims = claims_of(run, outcome, report.claims);
  outcome.verdict = verdict_of_all(outcome.claims);
  outcome.reasons = reasons_of(report.claims, outcome.claims);
  Expectation& expectation = outcome.expectation;
  expectation.values = std::move(bounds.values);
  for (const Claim& each : outcome.claims) {
    if (each.kind == ClaimKind::bound && each.state == ClaimState::broken)
      expectation.missed.push_back(*each.why);
  }
  apply_expectation(run, outcome);
  if (!(expectation.verdict && expectation.as_expected) &&
      std::ranges::count(outcome.violations, Liveness::name, &Violation::property) > 0)
    report.notes.push_back(weaker_liveness_note());
  outcome.findings = std::move(report.findings);
  std::ranges::move(outcome.notes, std::back_inserter(report.notes));
  outcome.notes = notes_of(run.scenario);
  std::ranges::move(report.notes, std::back_inserter(outcome.notes));
  return outcome;
}

}  // namespace ballast
