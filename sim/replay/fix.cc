#include "sim/replay/fix.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>

#include "sim/base/cancellation.h"
#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/base/work_meter.h"
#include "sim/scenario/cross_validation.h"
#include "sim/trials/cause.h"

namespace ballast {
namespace {

constexpr std::uint64_t max_other_seeds = 20;
// A sweep plays each kept failure, so built-in nodes get a fraction of a second, and programs about
// five; see sim/base/work_meter.h.
constexpr std::uint64_t work_for_built_in_nodes = 400'000;
constexpr std::uint64_t work_for_programs = 6'000'000;
constexpr Ratio share_of_original{1, 4};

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

// Returns the shrunk run with the script and the faults that the user has written, or nothing if
// the scenario of the original has neither.
std::optional<Scenario> with_written_items(Scenario shrunk, const Scenario& original) {
  const Time start =
      Time{} + (original.workload ? original.workload->earliest_start() : Duration{});
  const auto is_drawn = [&](const Fault& fault) {
    return original.has_random_faults && looks_drawn(fault, start);
  };
  const bool has_script = original.workload && original.workload->script;
  if (!has_script && std::ranges::all_of(original.faults, is_drawn)) return std::nullopt;
  std::erase_if(shrunk.faults, std::not_fn(is_drawn));
  shrunk.faults.append_range(original.faults | std::views::filter(std::not_fn(is_drawn)));
  if (has_script) shrunk.workload = original.workload;
  if (shrunk.server_count() != original.server_count()) shrunk.groups = original.groups;
  shrunk.duration = std::max(shrunk.duration, original.duration);
  shrunk = without_event_numbers(std::move(shrunk));
  return is_valid(shrunk) ? std::optional(std::move(shrunk)) : std::nullopt;
}

class FixSearch {
 public:
  FixSearch(const std::vector<Repro>& records, const FixProgress& progress)
      : records_(records),
        progress_(progress),
        budget_(records.front().scenario.all_have(Ability::cheap_experiments)
                    ? work_for_built_in_nodes
                    : work_for_programs) {}

  FixTrial run() {
    FixTrial all;
    std::vector<FixTrial> trials;
    try {
      for (std::size_t i = 0; i < records_.size(); ++i) {
        RunOutcome exact;
        trials.push_back(try_record(records_[i], i, exact));
        if (trials.back().result == CorpusResult::held)
          all.held_records.push_back({i, std::move(exact)});
      }
      for (std::size_t i = 0; i < trials.size() && all.holds(records_.size() - 1); ++i) {
        if (trials[i].result == CorpusResult::regression && lacks_precondition(i))
          all.unfair_records.push_back(i);
      }
    } catch (const Cancelled&) {
      all.is_interrupted = true;
    }
    std::erase_if(trials, [&](const FixTrial& each) {
      return std::ranges::contains(all.unfair_records, each.record) ||
             (all.is_interrupted && each.result != CorpusResult::regression);
    });
    FixTrial deciding = first_that_decides(std::move(trials));
    deciding.held_records = std::move(all.held_records);
    deciding.unfair_records = std::move(all.unfair_records);
    deciding.is_interrupted = all.is_interrupted;
    deciding.runs = runs_;
    return deciding;
  }

 private:
  static FixTrial first_that_decides(std::vector<FixTrial> trials) {
    for (const CorpusResult result : {CorpusResult::regression, CorpusResult::held}) {
      const auto found = std::ranges::find(trials, result, &FixTrial::result);
      if (found != trials.end()) return std::move(*found);
    }
    return trials.empty() ? FixTrial{} : std::move(trials.back());
  }

  std::uint64_t budget_of(std::size_t index) const {
    if (records_.size() == 1) return budget_;
    const std::uint64_t of_original = share_of_original.of(budget_);
    return index + 1 == records_.size() ? of_original
                                        : (budget_ - of_original) / (records_.size() - 1);
  }

  RunOutcome run_once(const Scenario& scenario) {
    RunOutcome outcome = ballast::run(scenario, demands_of(scenario));
    ++runs_;
    if (progress_) progress_(std::min<std::uint64_t>(work_.units() * 100 / budget_, 100));
    return outcome;
  }

  // The exact schedule shows the bug in the code that failed. Other code has other events, so the
  // faults are also tried at their times.
  FixTrial try_record(const Repro& record, std::size_t index, RunOutcome& exact) {
    const WorkMeter work;
    FixTrial trial;
    trial.record = index;
    const auto judge = [&](Scenario scenario, RunOutcome outcome) {
      trial.scenario = std::move(scenario);
      trial.outcome = std::move(outcome);
      require_pass_of_assertion(record, trial.outcome);
      return trial.result = judge_entry(record, trial.outcome);
    };
    const auto attempt = [&](const Scenario& scenario) {
      return judge(scenario, run_once(scenario));
    };
    exact = run_once(record.scenario);
    trial.is_exact = judge(record.scenario, exact) == CorpusResult::regression;
    if (trial.is_exact) return trial;
    if (std::ranges::any_of(record.scenario.faults,
                            [](const Fault& each) { return each.after_event.has_value(); }))
      attempt(without_event_numbers(record.scenario));
    trial.continued = trial.result == CorpusResult::inconclusive;
    if (trial.continued) {
      const Scenario longer = continued(trial.scenario);
      const std::optional<Scenario> reading = with_missing_reads(longer);
      // The user's scenario may never read. So the added reads can confirm any fix, but can refute
      // only that of a wrong answer.
      if (!reading ||
          (attempt(*reading) == CorpusResult::regression && record.property != Linearizable::name))
        attempt(longer);
    }
    if (trial.result == CorpusResult::held) try_other_seeds(trial, record.property, work);
    return trial;
  }

  // The first record gets one other seed, however large it is.
  void try_other_seeds(FixTrial& trial, const std::string& property, const WorkMeter& work) {
    const auto may_go_on = [&] {
      return (trial.record == 0 && trial.other_seeds == 0) ||
             (trial.other_seeds < max_other_seeds && work.units() < budget_of(trial.record));
    };
    for (Scenario scenario = trial.scenario; may_go_on();) {
      ++scenario.seed;
      ++trial.other_seeds;
      RunOutcome outcome = run_once(scenario);
      if (outcome.violations.empty() || outcome.violations.front().property != property) continue;
      trial.result = CorpusResult::regression;
      trial.scenario = std::move(scenario);
      trial.outcome = std::move(outcome);
      return;
    }
  }

  // Correct code may rely on what the scenario does first, such as a write that sets up a store.
  bool lacks_precondition(std::size_t index) {
    Repro restored = records_[index];
    const auto scenario = with_written_items(restored.scenario, records_.back().scenario);
    if (!scenario) return false;
    restored.scenario = *scenario;
    RunOutcome exact;
    return try_record(restored, index, exact).result == CorpusResult::held;
  }

  const std::vector<Repro>& records_;
  const FixProgress& progress_;
  const std::uint64_t budget_;
  const WorkMeter work_;
  std::uint64_t runs_ = 0;
};

}  // namespace

Repro failing_schedule(Repro record) {
  record.scenario.expect.reset();
  if (!has_aimed_faults(record.scenario))
    std::erase_if(record.scenario.faults, [](const Fault& fault) { return !fault.after_event; });
  return record;
}

FixTrial try_fix(const std::vector<Repro>& records, const FixProgress& progress) {
  return FixSearch(records, progress).run();
}

}  // namespace ballast
