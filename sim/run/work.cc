#include "sim/run/work.h"

#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "sim/kernel/world.h"
#include "sim/run/no_leader.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

constexpr const char* faults_claim = "faults fire";
constexpr const char* service_claim = "nodes work";
constexpr const char* judged_claim = "answers are judged";

void mark_starved(std::string claim, Note reason, Report& report) {
  report.claims.push_back(
      {ClaimKind::work, std::move(claim), ClaimState::starved, std::move(reason)});
}

// Random faults may by chance prevent any election or success. A run that stands alone has no such
// explanation.
void mark_lacking(const RunDemands& demands, std::string claim, Note reason, Report& report) {
  mark_starved(std::move(claim), std::move(reason), report);
  if (demands.stands_alone) report.claims.back().state = ClaimState::undecided;
}

void require_faults_fired(const RunView& run, const RunOutcome& outcome, Report& report) {
  const Scenario& scenario = run.scenario;
  const RunDemands& demands = run.demands;
  const bool any_fired = std::ranges::any_of(outcome.faults, &FaultRecord::fired);
  for (const FaultRecord& fault : outcome.faults) {
    // A template that holds back even all random faults has not been tested under any.
    const bool is_optional = fault.fault.optional && (any_fired || !fault.was_held_back);
    // A fault may be skipped to limit disk damage to a minority. That is fine if another one fired.
    if (fault.fired || is_optional || (any_fired && !fault.why_suppressed.empty())) continue;
    const std::string_view kind = name_of(fault.fault.action);
    const bool is_suppressed = !fault.why_suppressed.empty();
    const char* const why_unfired = fault.was_held_back
                                        ? "the template held it back beyond the duration"
                                        : "its trigger or selector never matched";
    Note reason("fault_never_fired",
                formatted("the fault \"{}\" due at {} never fired: {}", kind, fault.fault.at,
                          is_suppressed ? fault.why_suppressed : why_unfired));
    reason.with("fault", kind).with("at", fault.fault.at).with("suppressed", is_suppressed);
    if (fault.was_held_back && any_fired) {
      report.notes.push_back(std::move(reason));
    } else {
      mark_lacking(demands, faults_claim, std::move(reason), report);
      if (fault.was_held_back) break;  // All others were held back too.
    }
  }
  Time end = Time{} + scenario.length();
  if (demands.stands_alone) end = std::min(end, run.status.duration_ended_at.value_or(end));
  const auto faults_after_end = static_cast<std::uint64_t>(std::ranges::count_if(
      scenario.faults, [&](const Fault& fault) { return !fault.optional && fault.at > end; }));
  if (faults_after_end == 0 || !outcome.violations.empty()) return;
  const std::string text = "the run was cut short at " + to_text(end) + ", before ";
  const std::string which =
      any_fired ? with_commas(faults_after_end) + " of its faults" : "its first fault";
  report.claims.push_back({ClaimKind::work, faults_claim, ClaimState::undecided,
                           Note("ended_before_faults", text + which)});
}

// A fault that recurs comes first after one of its gaps, and so may lie beyond the whole run. With
// random gaps, a run without it is a fair sample.
void require_recurring_faults_came(const RunView& run, const RunOutcome& outcome, Report& report) {
  const Duration length = run.scenario.length();
  if (!outcome.violations.empty() || run.world.now() < Time{} + length) return;
  std::set<std::size_t> came;  // These index the schedule.
  for (const FaultRecord& each : outcome.faults) came.insert(each.schedule_index);
  for (std::size_t i = 0; i < run.scenario.faults.size(); ++i) {
    const Fault& fault = run.scenario.faults[i];
    if (!fault.every || fault.optional || fault.at > Time{} + length || came.contains(i)) continue;
    const std::string_view kind = name_of(fault.action);
    Note reason("fault_never_fired",
                formatted("the fault \"{}\" never fired: the run ended within the first gap of its "
                          "\"every\"; give a longer duration",
                          kind));
    reason.with("fault", kind).with("at", fault.at).with("suppressed", false);
    if (fault.every->min() > length - (fault.at - Time{})) {
      mark_lacking(run.demands, faults_claim, std::move(reason), report);
    } else {
      report.notes.push_back(std::move(reason));
    }
  }
}

// Validation cannot know which programs will say who leads. A fault that has hit the leader of one
// group, or a guessed one, has tested nothing if another group turns out to have a leader.
void require_unambiguous_leader(const RunView& run, const RunOutcome& outcome, Report& report) {
  const Scenario& scenario = run.scenario;
  for (const FaultRecord& each : outcome.faults) {
    if (!each.fired || (each.fault.optional && scenario.has_random_faults)) continue;
    const std::vector<Selector::Part> parts = leader_parts_of(scenario.faults[each.schedule_index]);
    if (std::ranges::count(parts, std::string(), &Selector::Part::within) == 0) continue;
    for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
      if (g == each.leader_group || !outcome.activity.leaders.states_leader(g)) continue;
      const std::string& other = scenario.groups[g].name;
      return report.cannot_judge_run(
          Note("ambiguous_leader", formatted("the fault \"{}\" at {} looked for the leader in {}, "
                                             "but {} has one; name the group, as in {}",
                                             name_of(each.fault.action), each.fault.at,
                                             in_quotes(scenario.groups[each.leader_group].name),
                                             in_quotes(other), in_quotes(other + "/leader")))
              .with("group", other));
    }
  }
}

bool has_struck(const FaultRecord& firing, const World& world) {
  const Fault& fault = firing.fault;
  const auto* crash = fault.action.get_if<CrashAtWrite>();
  if (!firing.fired || crash == nullptr) return false;
  const Time end = fault.lasts ? saturating_add(fault.at, *fault.lasts) : Time::max();
  return std::ranges::any_of(crash->nodes.parts, [&](const Selector::Part& part) {
    return world.has_crashed_at_write(part.node, crash->nth, crash->of, fault.at, end);
  });
}

// Being armed is enough for a fault to count as fired, which would hide a misspelled kind of write.
// Of a repeated fault, one firing must strike.
void require_awaited_writes(const RunDemands& demands, const World& world,
                            const RunOutcome& outcome, Report& report) {
  std::set<std::size_t> settled;  // These index the schedule.
  for (const FaultRecord& each : outcome.faults) {
    if (has_struck(each, world)) settled.insert(each.schedule_index);
  }
  for (const FaultRecord& each : outcome.faults) {
    const auto* crash = each.fault.action.get_if<CrashAtWrite>();
    if (crash == nullptr || crash->of.empty() || !each.fired || each.fault.optional) continue;
    if (!settled.insert(each.schedule_index).second) continue;
    Note reason("fault_never_fired",
                formatted("the fault \"{}\" due at {} never fired: it still waited for a write of "
                          "the kind {}",
                          CrashAtWrite::name, each.fault.at, in_quotes(crash->of)));
    reason.with("fault", CrashAtWrite::name).with("at", each.fault.at).with("suppressed", false);
    mark_lacking(demands, faults_claim, std::move(reason), report);
  }
}

bool serves_clients(const Scenario& scenario) {
  return std::ranges::any_of(
      scenario.groups, [](const NodeGroup& group) { return !group.algorithm->operations.empty(); });
}

bool has_safety_result(const RunOutcome& outcome) {
  return std::ranges::any_of(outcome.checks, [](const CheckTally& tally) {
    return tally.decided > 0 &&
           (find_check(tally.property) != nullptr || tally.property == Invariant::property);
  });
}

// A server that waits for clients in vain has a clean log, and that shows nothing. Nor does a clean
// log make up for assertions that were never reached.
bool has_judged_promise(const Scenario& scenario, const RunOutcome& outcome) {
  const bool log_suffices =
      !serves_clients(scenario) &&
      std::ranges::none_of(outcome.programs.tallies.assertions, &AssertionTally::declared);
  const auto is_work = [&](const AssertionTally& each) {
    // A failure that was set aside shows nothing.
    const bool failures_count =
        each.kind == AssertionKind::sometimes || !outcome.violations.empty();
    return (each.passes > 0 || (each.failures > 0 && failures_count)) &&
           (each.kind != AssertionKind::never_logs || log_suffices);
  };
  const auto has_judged = [](const CheckTally& tally) {
    return tally.is_promise && tally.decided > 0;
  };
  return std::ranges::any_of(outcome.programs.tallies.assertions, is_work) ||
         std::ranges::any_of(outcome.checks, has_judged);
}

// Bounds and scripted messages may concern the election at the boot, whereas a later fault cannot.
bool stages_first_election(const Scenario& scenario) {
  return !scenario.network.messages.empty() ||
         (scenario.expect && !scenario.expect->bounds.empty());
}

// Whether the checks have judged an election that the scenario has staged.
bool has_judged_elections(const Scenario& scenario, const RunOutcome& outcome) {
  Time staged_from = stages_first_election(scenario) ? Time{} : Time::max();
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired) staged_from = std::min(staged_from, each.fault.at);
  }
  const auto is_staged = [&](const Tenure& each) {
    return !each.is_renewal && each.from >= staged_from;
  };
  return std::ranges::any_of(outcome.activity.leaders.tenures(), is_staged) &&
         std::ranges::any_of(outcome.checks, [](const CheckTally& tally) {
           return tally.decided > 0 && tally.property == "election_safety";
         });
}

// Explains why a run without clients proves nothing. A scenario that needs no clients must be about
// elections, or else name its checks, each of which must then have judged something.
std::optional<Note> why_idle_without_workload(const Scenario& scenario, const RunDemands& demands,
                                              const RunOutcome& outcome) {
  if (has_judged_promise(scenario, outcome) && !scenario.check.selects_safety_checks()) return {};
  // The checks of `role` and `term` read the nodes' state, and so need no facts.
  if (outcome.counters.facts == 0 && !has_safety_result(outcome) &&
      !has_judged_promise(scenario, outcome))
    return Note("no_facts", "no node stated anything");
  if (!serves_clients(scenario)) return {};
  if (!scenario.check.selects_safety_checks()) {
    if (elections_only_note(scenario, demands) && has_judged_elections(scenario, outcome))
      return {};
    return Note("no_workload",
                "no client sent a request: add a \"workload\" or, to judge elections alone, "
                "\"check\": [\"election_safety\"]");
  }
  for (const CheckTally& tally : outcome.checks) {
    if (tally.decided == 0)
      return Note("check_needs_workload", formatted("the check {} had nothing to judge: add a "
                                                    "\"workload\", or take it out of \"check\"",
                                                    tally.property))
          .with("check", tally.property);
  }
  return {};
}

std::optional<Note> why_no_success(const Scenario& scenario, const RunOutcome& outcome) {
  // The check of a template says what its run lacks.
  if (outcome.operations.ok > 0 || scenario.has_template()) return {};
  if (outcome.operations.invoked > 0) return Note("no_success", "no client operation succeeded");
  const Workload& workload = *scenario.workload;
  const Time start = outcome.workload_start;
  if (workload.script || outcome.ended > start)
    return Note("no_requests", "no operation was asked for");
  return Note("ended_before_workload",
              formatted("no operation was asked for: clients begin at {}, and the run ended at {}",
                        start, outcome.ended))
      .with("start", start);
}

Note why_operation_is_untested(std::string_view name, const OperationTally& tally,
                               const RunOutcome& outcome) {
  if (tally.invoked > 0)
    return {"operation_never_succeeded",
            formatted("no {} succeeded, of {} asked for", name, with_commas(tally.invoked))};
  if (outcome.cut_short)
    return {
        "ended_before_operation",
        formatted("no {} was asked for before the run was cut short at {}", name, outcome.ended)};
  return {"operation_never_asked",
          formatted("no {} was asked for; raise its weight, the rate or the duration", name)};
}

// Each kind of operation must succeed at least once. For example, a store that fails every read is
// linearizable, whatever it does with the writes.
void require_success_of_each_operation(const Workload& workload, const RunDemands& demands,
                                       const RunOutcome& outcome, Report& report) {
  for (const Operation operation : operations_of(workload)) {
    const OperationTally tally = outcome.operations.of_kind(operation);
    const std::string_view name = name_of(operation);
    const std::string claim = formatted("{} succeeds", name);
    // As with the fault `administer`, a scripted command that has failed has tested nothing.
    if (operation == Operation::administer && tally.ok > 0 && tally.ok < tally.invoked) {
      mark_starved(
          claim,
          {"command_failed",
           formatted("{} of the {} in workload.script failed; the fault \"administer\" says why",
                     tally.invoked - tally.ok, counted(tally.invoked, "command"))},
          report);
    }
    if (tally.ok > 0) {
      report.claims.push_back({ClaimKind::work, claim, ClaimState::met});
      continue;
    }
    mark_starved(claim, why_operation_is_untested(name, tally, outcome).with("operation", name),
                 report);
    // Other runs may ask for a rare operation.
    if (tally.invoked == 0 && !demands.stands_alone) report.claims.back().state = ClaimState::idle;
  }
}

void require_mandatory_goals(const RunOutcome& outcome, Report& report) {
  for (const GoalTally& goal : outcome.goals) {
    if (goal.count > 0 || goal.if_idle.empty()) continue;
    mark_starved(
        service_claim,
        Note("idle_algorithm", formatted("{} had nothing to do: {}", goal.algorithm, goal.if_idle))
            .with("algorithm", goal.algorithm),
        report);
  }
}

// Returns why `linearizable` had nothing to verify, if no safety check verified anything either.
// Liveness checks do not count, because wrong answers satisfy them too.
std::optional<Note> why_history_proves_nothing(const RunOutcome& outcome) {
  std::optional<Note> why;
  for (const CheckTally& tally : outcome.checks) {
    if (tally.property == Linearizable::name && tally.decided == 0) why = tally.why_undecided;
  }
  return !why || has_safety_result(outcome) ? std::nullopt : why;
}

std::string advice_on_unjudged(const Store& store, const Workload& workload) {
  if (std::ranges::any_of(operations_of(workload), is_custom))
    return R"(say "check": ["linearizable"] if no custom operation changes what the others see)";
  if (!store.promise.empty()) return "ask only for the operations of one model";
  // The promise of a built-in store follows from its options, so the user cannot state one.
  return store.groups.front()->abilities.has(Ability::own_checks)
             ? "choose options that promise a model, give its own checks both reads and writes"
             : R"(let it promise a model, as in "consistency": "sequential")";
}

// Returns a reason if no check has looked at the answers of some data store, unless the scenario
// has chosen so. A built-in algorithm is exempt if a safety check has verified something instead.
std::string why_no_check_covers_store(const Scenario& scenario, const RunOutcome& outcome) {
  const CheckSpec& check = scenario.check;
  if (check.linearizable ? !check.linearizable->as_promised
                         : check.excepts(Linearizable::name) || check.selects_safety_checks() ||
                               scenario.has_pinned_clients())
    return {};
  for (const Store& store : stores_of(scenario)) {
    const NodeGroup& group = *store.groups.front();
    if (!store.promise.empty() && (check.linearizable || usual_linearizable(scenario))) continue;
    if (group.abilities.has(Ability::own_checks) && has_safety_result(outcome)) continue;
    return "no check judged the answers of " + in_quotes(group.name) + "; " +
           advice_on_unjudged(store, *scenario.workload) +
           ", or say \"check\": [{\"except\": \"linearizable\"}]";
  }
  return {};
}

void require_check_results(const Scenario& scenario, const RunOutcome& outcome, Report& report) {
  if (const std::string why = why_no_check_covers_store(scenario, outcome); !why.empty())
    return mark_starved(judged_claim, {"store_not_judged", why}, report);
  if (const std::optional<Note> why = why_history_proves_nothing(outcome)) {
    return mark_starved(judged_claim, reason_of_check(Linearizable::name, *why), report);
  }
  const bool named = scenario.check.selects_safety_checks();
  if (std::ranges::any_of(outcome.checks,
                          [](const CheckTally& tally) { return tally.decided > 0; }))
    return;
  std::string reasons;
  for (const CheckTally& tally : outcome.checks) {
    if (tally.why_undecided)
      reasons += formatted("; {}: {}", tally.property, tally.why_undecided->message);
  }
  // A run that only measures jobs or custom operations needs no check.
  if (!named && scenario.workload && !has_known_results(*scenario.workload)) return;
  if (reasons.empty()) {
    reasons = named ? "; name checks that concern these algorithms, or leave out \"check\""
                    : "; the nodes stated no fact that a check reads";
  }
  mark_starved(judged_claim, {"no_check_decided", "no check decided anything" + reasons}, report);
}

}  // namespace

std::optional<Note> elections_only_note(const Scenario& scenario, const RunDemands& demands) {
  const bool is_staged = !scenario.faults.empty() || stages_first_election(scenario);
  if (scenario.workload || !demands.stands_alone || !is_staged || !serves_clients(scenario) ||
      scenario.check.selects_safety_checks())
    return {};
  return Note("elections_only", "the scenario has no workload, so no answer to a client is checked",
              "workload");
}

Report find_lack_of_work(const RunView& run, const RunOutcome& outcome, const Report& earlier) {
  const Scenario& scenario = run.scenario;
  const RunDemands& demands = run.demands;
  Report report;
  // Each of these claims is met unless a reason against it follows.
  const auto claim = [&](const char* name) {
    if (outcome.violations.empty())
      report.claims.push_back({ClaimKind::work, name, ClaimState::met});
  };
  if (!std::ranges::all_of(scenario.faults, &Fault::optional)) claim(faults_claim);
  require_faults_fired(run, outcome, report);
  require_recurring_faults_came(run, outcome, report);
  require_unambiguous_leader(run, outcome, report);
  require_awaited_writes(demands, run.world, outcome, report);
  if (outcome.statistics && !outcome.statistics->converged) {
    report.cannot_judge_run({"statistics_not_converged", outcome.statistics->shortfall()});
  }
  const bool leaderless = outcome.activity.elections() == 0 &&
                          (outcome.operations.ok == 0 || outcome.activity.candidacies > 0);
  const std::optional<Note> no_leader = leaderless ? why_no_leader(run) : std::nullopt;
  // Split votes also help to explain a violation.
  const std::optional<Note> split = leaderless ? split_votes(scenario) : std::nullopt;
  if (split && !outcome.violations.empty())
    report.notes.push_back({"no_leader", "no leader: " + split->message});
  if (earlier.has_claim(ClaimState::undecided) || report.has_claim(ClaimState::undecided))
    return report;
  const std::optional<Note> idle = scenario.workload
                                       ? why_no_success(scenario, outcome)
                                       : why_idle_without_workload(scenario, demands, outcome);
  claim(service_claim);
  if (no_leader) mark_lacking(demands, service_claim, *no_leader, report);
  if (idle) mark_lacking(demands, service_claim, *idle, report);
  if (no_leader || idle || !outcome.violations.empty()) return report;
  if (const auto note = elections_only_note(scenario, demands)) report.notes.push_back(*note);
  if (scenario.client_count() > 0)
    require_success_of_each_operation(*scenario.workload, demands, outcome, report);
  require_mandatory_goals(outcome, report);
  if (!demands.checks) {
    report.cannot_judge_run({"checks_disabled", "nothing was checked"});
  } else if (!earlier.has_open_claim() && !report.has_open_claim()) {
    claim(judged_claim);
    require_check_results(scenario, outcome, report);
  }
  return report;
}

}  // namespace ballast
