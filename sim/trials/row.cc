#include "sim/trials/row.h"

#include <algorithm>

#include "sim/trials/cause.h"

namespace ballast {
namespace {

// A cell may leave out a starved run only for what it has drawn itself: the faults, or a workload
// without some rare operation. A violation explains whatever else its run has left open.
std::vector<Claim> claims_in_cell(const RunOutcome& outcome, bool random_faults) {
  std::vector<Claim> claims = outcome.claims;
  for (Claim& each : claims) {
    if (!each.is_open()) continue;
    if (!outcome.violations.empty()) {
      each.state = ClaimState::idle;
    } else if (!random_faults && each.why->code != "operation_never_asked") {
      each.state = ClaimState::undecided;
    }
  }
  return claims;
}

// Returns the totals of a single run, which `example` identifies. They leave out the expectation,
// because a sweep compares that with all runs of a file.
std::vector<ClaimTotal> totals_of(const std::vector<Claim>& claims, const ExampleRun& example) {
  std::vector<ClaimTotal> totals;
  for (const Claim& each : claims) {
    if (each.kind == ClaimKind::expectation) continue;
    ClaimTotal total{.kind = each.kind,
                     .name = each.name,
                     .met = each.state == ClaimState::met ? 1U : 0U,
                     .exempt = each.state == ClaimState::exempt ? 1U : 0U,
                     .starved = each.state == ClaimState::starved ? 1U : 0U,
                     .worst = each.state,
                     .is_expected = each.state == ClaimState::broken && each.is_expected,
                     .runs_with_worst = 1};
    if (each.why) {
      total.first_with_worst = example;
      total.first_with_worst->sentence = each.why->message;
      total.first_with_worst->code = each.why->code;
    }
    totals.push_back(std::move(total));
  }
  return totals;
}

void count_verdict(const std::vector<Claim>& claims, RunRow& row) {
  CellTotals& totals = row.totals;
  totals.claims = totals_of(claims, row);
  row.count_claims();
  totals.held = row.verdict == Verdict::held;
  totals.violated = row.verdict == Verdict::violated;
  totals.inconclusive = row.verdict == Verdict::inconclusive;
  if (totals.violated > 0) totals.first_violated = row;
  if (totals.inconclusive == 0) return;
  totals.starved = std::ranges::count(claims, ClaimState::undecided, &Claim::state) == 0;
  (totals.starved > 0 ? totals.first_starved : totals.first_inconclusive) = row;
}

void count_activity(const RunOutcome& outcome, CellTotals& totals) {
  totals.events = outcome.counters.events;
  totals.sim_ns = static_cast<std::uint64_t>(outcome.ended.ns);
  totals.invoked_operations = outcome.operations.invoked;
  totals.ok_operations = outcome.operations.ok;
  totals.open_operations = outcome.operations.open;
  totals.abandoned_operations = outcome.operations.abandoned;
  totals.elections = outcome.activity.elections();
  totals.decisions = outcome.activity.decisions;
  totals.crashes = outcome.counters.crashes;
  totals.dropped_messages = outcome.counters.all_dropped();
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired) totals.fired_faults.push_back({std::string(name_of(each.fault.action)), 1});
  }
  totals.fired_fault_count = totals.fired_faults.size();
  totals.runs_with_idle_faults = outcome.idle_faults > 0;
  totals.warnings = outcome.programs.warnings;
  totals.unused_files_and_patterns = outcome.programs.unused;
}

void count_outages(const RunOutcome& outcome, RunRow& row) {
  const ServiceReport& service = outcome.service;
  CellTotals& totals = row.totals;
  for (const FailureRow& each : service.failures)
    totals.failures.push_back({each.label, each.count});
  totals.failovers = service.failovers;
  totals.runs_with_failover = service.failovers.count() > 0 || service.ends_in_failover;
  totals.runs_ending_in_failover = service.ends_in_failover;
  if (outcome.healing.recovery_time) totals.recoveries.record(*outcome.healing.recovery_time);
  if (!service.longest_outage) return;
  totals.outages.record(service.longest_outage->downtime());
  totals.rounded_outages.record(rounded_up_outage(service.longest_outage->downtime()));
  totals.worst_outage = {row.run, row.seed, {}, {}};
  totals.runs_ending_in_outage = service.ends_in_outage;
}

void count_goals(const RunOutcome& outcome, CellTotals& totals) {
  for (const GoalTally& each : outcome.goals) {
    totals.goals.push_back({std::string(each.algorithm), std::string(each.goal), each.count > 0,
                            each.count, each.open, each.demanded});
  }
  totals.tallies = outcome.programs.tallies;
  const auto add_goal = [&](const std::string& goal, std::uint64_t count) {
    totals.goals.push_back({"", goal, count > 0, count, /*reachable_runs=*/1});
  };
  for (const AssertionTally& each : totals.tallies.assertions) {
    if (each.is_goal()) add_goal(each.message, each.times_reached());
  }
  for (const CommandTally& each : totals.tallies.commands)
    add_goal(each.command + " succeeds", each.passes);
}

// These checks are no claims, so only a note tells that they have decided nothing.
void count_doubts(const Scenario& scenario, const RunOutcome& outcome,
                  std::span<const Metric> metrics, RunRow& row) {
  for (const CheckTally& check : outcome.checks) {
    if (check.decided > 0 || !check.why_undecided ||
        std::ranges::count(outcome.claims, check.property, &Claim::name) > 0)
      continue;
    const Note& why = *check.why_undecided;
    row.totals.undecided_checks.push_back(
        {check.property, 1, {row.run, row.seed, why.message, {}, why.code}});
  }
  const std::vector<Metric>& asked = scenario.asked_metrics;
  for (const Metric& metric : metrics) {
    const bool is_asked = index_of(asked, metric.name) < asked.size();
    if (metric.is_pooled() || (!is_asked && !metric.is_guardrail)) continue;
    const MetricValue value = outcome.metrics.value(metric);
    if (value.is_exact() || value.why.empty() || (!is_asked && !value.is_observed())) continue;
    row.totals.inexact_metrics.push_back(
        {metric.name,
         1,
         {row.run, row.seed, why_inexact(value), {}, std::string(value.code.text())}});
  }
}

}  // namespace

MetricValue RunRow::value(std::span<const Metric> metrics, std::size_t index) const {
  const std::optional<std::uint64_t> number = totals.metrics.value(metrics, index);
  if (!number) return {};
  const std::vector<std::uint64_t>& limited = totals.metrics.limited_runs;
  return index < limited.size() && limited[index] > 0 ? MetricValue::at_least(*number)
                                                      : MetricValue::exact(*number);
}

void RunRow::count_claims() {
  const auto missed = std::ranges::find_if(totals.claims, [](const ClaimTotal& each) {
    return each.kind == ClaimKind::bound && each.worst == ClaimState::broken;
  });
  totals.runs_missing_bound = missed != totals.claims.end();
  if (missed != totals.claims.end()) totals.first_missed_bound = missed->first_with_worst;
  totals.undecided_runs =
      verdict != Verdict::violated && missed == totals.claims.end() &&
      std::ranges::count(totals.claims, ClaimState::undecided, &ClaimTotal::worst) > 0;
}

RunRow row_of(const Scenario& scenario, const RunOutcome& outcome, std::span<const Metric> metrics,
              RunPlace place, bool random_faults, RunVariant variant) {
  RunRow row;
  row.run = place.number;
  row.seed = place.seed;
  row.variant = variant;
  row.verdict = outcome.verdict;
  if (outcome.verdict == Verdict::violated) {
    const Violation& first = outcome.violations.front();
    row.property = first.property;
    row.code = first.code;
    row.known_as = first.known_as;
    row.fault_kinds = random_faults ? random_fault_kinds : fired_fault_kinds(outcome);
    row.failure = failure_id(cause_of(scenario, outcome));
    row.sentence = first.sentence.brief(scenario.node_names());
  } else if (outcome.verdict == Verdict::inconclusive) {
    row.sentence = outcome.reasons.front().message;
    row.code = outcome.reasons.front().code;
  }
  count_verdict(claims_in_cell(outcome, random_faults), row);
  count_activity(outcome, row.totals);
  count_outages(outcome, row);
  count_goals(outcome, row.totals);
  count_doubts(scenario, outcome, metrics, row);
  row.totals.metrics.add(metrics, outcome.metrics, place.index_of_seed);
  return row;
}

std::string fired_fault_kinds(const RunOutcome& outcome) {
  std::string fault_kinds;
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired)
      fault_kinds += (fault_kinds.empty() ? "" : ", ") + std::string(name_of(each.fault.action));
  }
  return fault_kinds.empty() ? "no fault" : fault_kinds;
}

}  // namespace ballast
