#include "sim/run/work.h"

#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/elections.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// Makes the run inconclusive. Random faults may by chance prevent any election or success, so under
// them a sweep can still pass through its other seeds.
void mark_inconclusive(const Scenario& scenario, std::string reason, RunOutcome& outcome) {
  scenario.has_random_faults ? outcome.mark_too_little_work(std::move(reason))
                             : outcome.reasons.push_back(std::move(reason));
}

void judge_faults(const Scenario& scenario, RunOutcome& outcome) {
  const bool any_fired = std::any_of(outcome.faults.begin(), outcome.faults.end(),
                                     [](const FaultRecord& fault) { return fault.fired; });
  for (const FaultRecord& fault : outcome.faults) {
    // A fault may be skipped to limit disk damage to a minority. That is fine if another one fired.
    if (fault.fired || fault.fault.optional || (any_fired && !fault.why_suppressed.empty()))
      continue;
    mark_inconclusive(scenario,
                      "the fault \"" + std::string(name_of(fault.fault.action)) + "\" due at " +
                          to_text(fault.fault.at) + " never fired: " +
                          (fault.why_suppressed.empty() ? "its trigger or selector never matched"
                                                        : fault.why_suppressed),
                      outcome);
  }
  const Time end = std::min(Time{} + scenario.length(), outcome.ended_early.value_or(Time::max()));
  const auto too_late = static_cast<std::uint64_t>(
      std::count_if(scenario.faults.begin(), scenario.faults.end(),
                    [&](const Fault& fault) { return !fault.optional && fault.at > end; }));
  if (too_late == 0 || !outcome.violations.empty()) return;
  const std::string text = "the run was cut short at " + to_text(end) + ", before ";
  if (any_fired)
    return outcome.notes.push_back(
        {"faults_after_end", text + with_commas(too_late) + " of its faults"});
  mark_inconclusive(scenario, text + "its first fault", outcome);
}

bool serves_clients(const Scenario& scenario) {
  return std::any_of(scenario.groups.begin(), scenario.groups.end(),
                     [](const NodeGroup& group) { return !group.algorithm->operations.empty(); });
}

// Explains why a run without clients proves nothing. A scenario that needs no clients, such as one
// about elections, must name its checks, and each check must have judged something.
std::string why_idle_without_workload(const Scenario& scenario, const RunOutcome& outcome) {
  if (outcome.counters.facts == 0) return "no node stated anything";
  if (!serves_clients(scenario)) return {};
  if (!scenario.check.safety) {
    return "no operation was asked for: the scenario has no \"workload\"; one that needs none "
           "names its checks, as in \"check\": [\"election_safety\"]";
  }
  for (const CheckTally& tally : outcome.checks) {
    if (tally.decided == 0)
      return "no operation was asked for, and " + tally.property + " decided nothing";
  }
  return {};
}

std::string why_no_success(const Scenario& scenario, const RunOutcome& outcome) {
  if (outcome.ok > 0) return {};
  if (outcome.invoked > 0) return "no client operation succeeded";
  const Workload& workload = *scenario.workload;
  std::string text = "no operation was asked for";
  if (!workload.script && outcome.ended <= Time{} + workload.start) {
    text += ": clients begin at " + to_text(Time{} + workload.start) + ", and the run ended at " +
            to_text(outcome.ended);
  }
  return text;
}

// Each kind of operation must succeed at least once. For example, a store that fails every read is
// linearizable, whatever it does with the writes.
void judge_operations(const Workload& workload, RunOutcome& outcome) {
  for (const Operation operation : operations_of(workload)) {
    const OperationTally& tally = outcome.operations[static_cast<std::size_t>(operation)];
    if (tally.ok > 0) continue;
    const std::string name(name_of(operation));
    if (tally.invoked > 0) {
      outcome.mark_too_little_work("no " + name + " succeeded, of " + with_commas(tally.invoked) +
                                   " asked for");
    } else if (outcome.cut_short) {
      outcome.mark_too_little_work("no " + name +
                                   " was asked for before the run was cut short at " +
                                   to_text(outcome.ended));
    } else {
      outcome.mark_too_little_work("no " + name +
                                   " was asked for; raise its weight, the rate or the duration");
    }
  }
}

void judge_services(RunOutcome& outcome) {
  for (const GoalTally& goal : outcome.goals) {
    if (goal.count > 0 || goal.if_idle.empty()) continue;
    outcome.mark_too_little_work(std::string(goal.algorithm) +
                                 " had nothing to do: " + std::string(goal.if_idle));
  }
}

// Makes the run inconclusive if a check that the user has named verified nothing, and says why.
void judge_named_checks(const std::vector<std::string>& names, RunOutcome& outcome) {
  for (const CheckTally& tally : outcome.checks) {
    if (tally.decided > 0 || tally.why_undecided.empty()) continue;
    if (std::count(names.begin(), names.end(), tally.property) == 0) continue;
    outcome.mark_too_little_work(tally.property + ": " + tally.why_undecided);
  }
}

bool has_decided_safety(const RunOutcome& outcome) {
  return std::ranges::any_of(outcome.checks, [](const CheckTally& tally) {
    return tally.decided > 0 && find_check(tally.property) != nullptr;
  });
}

// Returns why `linearizable` had nothing to verify, if no safety check verified anything either, or
// else an empty string. Liveness checks do not count, because wrong answers satisfy them too.
std::string why_store_is_untested(const RunOutcome& outcome) {
  std::string why;
  for (const CheckTally& tally : outcome.checks) {
    if (tally.property == Linearizable::name && tally.decided == 0) why = tally.why_undecided;
  }
  return why.empty() || has_decided_safety(outcome) ? "" : why;
}

// Returns a reason if no check has looked at the answers of some data store, unless the scenario
// has chosen so. A built-in algorithm is exempt if a safety check has verified something instead.
std::string why_store_is_unjudged(const Scenario& scenario, const RunOutcome& outcome) {
  const CheckSpec& check = scenario.check;
  if (check.linearizable ? !check.linearizable->as_promised
                         : check.excepts(Linearizable::name) || check.selects_safety_checks() ||
                               scenario.has_pinned_clients())
    return {};
  for (const Store& store : stores_of(scenario)) {
    const NodeGroup& group = *store.groups.front();
    if (!store.promise.empty() && (check.linearizable || usual_linearizable(scenario))) continue;
    if (group.abilities.has(Ability::own_checks) && has_decided_safety(outcome)) continue;
    return "no check judged the answers of " + in_quotes(group.name) +
           (store.promise.empty()
                ? "; let it promise a model, as in \"consistency\": \"sequential\""
                : "; ask only for the operations of one model") +
           ", or say \"check\": [{\"except\": \"linearizable\"}]";
  }
  return {};
}

void judge_checks(const Scenario& scenario, RunOutcome& outcome) {
  if (const std::string why = why_store_is_unjudged(scenario, outcome); !why.empty())
    return outcome.mark_too_little_work(why);
  if (const std::string why = why_store_is_untested(outcome); !why.empty()) {
    return outcome.mark_too_little_work("linearizable: " + why);
  }
  const bool named = scenario.check.selects_safety_checks();
  if (std::any_of(outcome.checks.begin(), outcome.checks.end(),
                  [](const CheckTally& tally) { return tally.decided > 0; })) {
    // Random faults may leave a check, such as that of an SLO, without a result in every run.
    if (named && !scenario.has_random_faults) judge_named_checks(*scenario.check.safety, outcome);
    return;
  }
  std::string reasons;
  for (const CheckTally& tally : outcome.checks) {
    if (!tally.why_undecided.empty()) reasons += "; " + tally.property + ": " + tally.why_undecided;
  }
  // A `work` request has no result that could be wrong, so a run with only those needs no check.
  if (!named && scenario.workload &&
      operations_of(*scenario.workload) == std::vector{Operation::work})
    return;
  if (reasons.empty()) {
    reasons = named ? "; name checks that concern these algorithms, or leave out \"check\""
                    : "; the nodes stated no fact that a check reads";
  }
  outcome.mark_too_little_work("no check decided anything" + reasons);
}

}  // namespace

void judge_work(const Scenario& scenario, bool checked, RunOutcome& outcome) {
  judge_faults(scenario, outcome);
  if (outcome.statistics && !outcome.statistics->converged) {
    outcome.reasons.push_back(outcome.statistics->shortfall());
  }
  const bool leaderless = outcome.elections == 0 && (outcome.ok == 0 || outcome.candidacies > 0);
  const std::string no_leader = leaderless ? why_no_leader(scenario, outcome) : "";
  // Split votes also help to explain a violation.
  const std::string split = leaderless ? split_votes(scenario) : "";
  if (!split.empty() && !outcome.violations.empty())
    outcome.notes.push_back({"no_leader", "no leader: " + split});
  if (outcome.reasons.size() > outcome.too_little_work_count) return;
  const std::string idle = scenario.workload ? why_no_success(scenario, outcome)
                                             : why_idle_without_workload(scenario, outcome);
  for (const std::string& reason : {no_leader, idle}) {
    if (!reason.empty()) mark_inconclusive(scenario, reason, outcome);
  }
  if (!no_leader.empty() || !idle.empty() || !outcome.violations.empty()) return;
  if (scenario.workload) judge_operations(*scenario.workload, outcome);
  judge_services(outcome);
  if (!checked) {
    outcome.reasons.push_back("nothing was checked");
  } else if (outcome.reasons.empty()) {
    judge_checks(scenario, outcome);
  }
}

}  // namespace ballast
