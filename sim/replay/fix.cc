#include "sim/replay/fix.h"

#include <algorithm>
#include <set>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/scenario/cross_validation.h"

namespace ballast {
namespace {

constexpr std::uint64_t max_other_seeds = 20;
constexpr std::uint64_t max_other_events = 200'000;

Duration recovery_time(const Scenario& scenario) {
  return std::max(inactivity_timeout_of(scenario) * 5, 2_s);
}

// A shrunk run may read no key that it writes, and no run holds before such an answer is judged.
// In that case this reads each written key at the end, if the nodes serve reads. REQUIRES the
// result of continued().
std::optional<Scenario> with_missing_reads(Scenario scenario) {
  if (!scenario.check.linearizable || scenario.has_template() || !scenario.workload->script)
    return std::nullopt;
  std::set<std::uint64_t> read, written;
  for (const ScriptedOperation& each : *scenario.workload->script)
    (each.command().operation == Operation::read ? read : written).insert(each.command().key);
  if (std::ranges::any_of(written, [&](std::uint64_t key) { return read.contains(key); }))
    return std::nullopt;
  const Time at = Time{} + scenario.duration - recovery_time(scenario) / 2;
  for (const std::uint64_t key : written)
    scenario.workload->script->push_back(ScriptedOperation::of(at, 1, {Operation::read, key}));
  return is_valid(scenario) ? std::optional(std::move(scenario)) : std::nullopt;
}

// Correct code often leaves the fatal request unanswered, and a shrunk run ends right there. This
// scenario begins alike, then ends the faults, lets the nodes recover, and repeats the script.
Scenario continued(Scenario scenario) {
  const Duration end = scenario.duration;
  for (Fault& fault : scenario.faults) {
    if (fault.has_trigger() || !has_duration(fault.action) || own_duration(fault.action)) continue;
    const Duration left = std::max(Time{} + end - fault.at, Duration{}) + Duration{1'000'000};
    fault.lasts = std::min(fault.lasts.value_or(left), left);
  }
  const Duration recovery = recovery_time(scenario);
  scenario.duration = end + recovery + end + recovery;
  if (scenario.workload && scenario.workload->script) {
    std::vector<ScriptedOperation>& script = *scenario.workload->script;
    for (ScriptedOperation each : std::vector(script)) {
      each.at += end + recovery;
      script.push_back(std::move(each));
    }
  }
  return scenario;
}

// An auditor that hangs raises no violation, and other assertions may still let the run hold. So an
// `Always` or a command that has failed must now pass. The other kinds may be fixed by never
// reaching them.
void require_pass_of_assertion(const Repro& record, RunOutcome& outcome) {
  const bool is_command = record.code == command_failed.code;
  if (record.code != name_of(AssertionKind::always) && !is_command) return;
  if (outcome.verdict == Verdict::violated) return;
  for (const AssertionTally& each : outcome.programs.tallies.assertions) {
    if (!is_command && each.message == record.promise && each.passes > 0) return;
  }
  for (const CommandTally& each : outcome.programs.tallies.commands) {
    if (is_command && each.command == record.promise && each.passes > 0) return;
  }
  const Note reason(
      "assertion_not_reached",
      is_command ? formatted("the command {} never succeeded", in_quotes(record.promise))
                 : formatted("the assertion {} was never evaluated", in_quotes(record.promise)));
  settle(outcome.claims, {ClaimKind::assertion, record.promise, ClaimState::undecided, reason});
  outcome.reasons.push_back(reason);
  outcome.verdict = verdict_of_all(outcome.claims);
}

FixTrial with_other_seeds(FixTrial trial, const std::string& property, const FixRunner& run_one) {
  Scenario scenario = trial.scenario;
  for (std::uint64_t events = 0;
       trial.other_seeds < max_other_seeds && events < max_other_events;) {
    ++scenario.seed;
    ++trial.other_seeds;
    RunOutcome outcome = run_one(scenario);
    events += outcome.counters.events;
    if (outcome.violations.empty() || outcome.violations.front().property != property) continue;
    trial.result = CorpusResult::regression;
    trial.scenario = std::move(scenario);
    trial.outcome = std::move(outcome);
    break;
  }
  return trial;
}

// The exact schedule shows the bug in the code that failed. Other code has other events, so the
// faults are also tried at their times.
FixTrial try_record(const Repro& record, const FixRunner& run_one) {
  FixTrial trial;
  const auto attempt = [&](Scenario scenario) {
    trial.scenario = std::move(scenario);
    trial.outcome = run_one(trial.scenario);
    require_pass_of_assertion(record, trial.outcome);
    return trial.result = judge_entry(record, trial.outcome);
  };
  trial.is_exact = attempt(record.scenario) == CorpusResult::regression;
  if (trial.is_exact) return trial;
  trial.continued = attempt(without_event_numbers(record.scenario)) == CorpusResult::inconclusive;
  if (!trial.continued) return trial;
  const Scenario longer = continued(trial.scenario);
  const std::optional<Scenario> reading = with_missing_reads(longer);
  // The user's scenario may never read. So the added reads can confirm any fix, but can refute only
  // that of a wrong answer.
  if (!reading ||
      (attempt(*reading) == CorpusResult::regression && record.property != Linearizable::name))
    attempt(longer);
  return trial;
}

}  // namespace

Repro failing_schedule(Repro record) {
  record.scenario.expect.reset();
  std::erase_if(record.scenario.faults, [](const Fault& fault) { return !fault.after_event; });
  return record;
}

FixTrial try_fix(const std::vector<Repro>& records, const FixRunner& run_one) {
  FixTrial deciding;
  std::vector<std::size_t> held_records;
  for (std::size_t i = 0; i < records.size(); ++i) {
    FixTrial trial = try_record(records[i], run_one);
    trial.record = i;
    if (trial.result == CorpusResult::held)
      trial = with_other_seeds(std::move(trial), records[i].property, run_one);
    if (trial.result == CorpusResult::held) held_records.push_back(i);
    const bool is_first_violated =
        trial.result == CorpusResult::regression && deciding.result != CorpusResult::regression;
    if (is_first_violated || deciding.result == CorpusResult::inconclusive)
      deciding = std::move(trial);
  }
  deciding.held_records = std::move(held_records);
  return deciding;
}

}  // namespace ballast
