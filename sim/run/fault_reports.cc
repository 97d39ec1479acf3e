#include "sim/run/fault_reports.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sim/base/text.h"

namespace ballast {
namespace {

// Notes a fault whose `until` event never came. Otherwise a misspelt message or timer would
// silently turn a short fault into a permanent one.
void report_unmet_end_trigger(const RunView& run, Report& report) {
  for (const FaultRecord& each : run.injector.history()) {
    if (!each.awaits_until || each.fault.optional || run.status.is_stopped) continue;
    return report.notes.push_back(
        {"until_never_came",
         formatted("the \"until\" of the fault {} at {} never came",
                   in_quotes(name_of(each.fault.action)), to_text(each.fault.at))});
  }
}

void report_fault_outside_model(const RunView& run, Report& report) {
  for (const FaultRecord& each : run.injector.history()) {
    if (!each.outside_model) continue;
    const bool is_promised =
        each.fault.action.is<BitRot>() && run.scenario.any_has(Ability::damaged_files);
    return report.notes.push_back(
        {"outside_fault_model",
         formatted("the fault \"{}\" at {} {}", name_of(each.fault.action), to_text(each.fault.at),
                   is_promised ? "may make a server refuse to run"
                               : "left the fault model, so a violation of safety shows what the "
                                 "algorithm relies on")});
  }
}

// Most of the cost of a stop comes when the process ends, so no bound can be judged before that.
void report_unfinished_stop(const RunView& run, Report& report) {
  for (const FaultRecord& each : run.injector.history()) {
    const Fault& fault = each.fault;
    if (!each.fired || fault.optional) continue;
    const Fault& entry = run.scenario.faults[each.schedule_index];
    if (!entry.action.is<GracefulStop>() || entry.every) continue;
    if (fault.lasts && *fault.lasts <= run.world.now() - fault.at) continue;
    for (const NodeId node : nodes_of(fault.action.get<GracefulStop>().nodes)) {
      if (!run.world.machine(node).is_stopping()) continue;
      const bool has_bounds = run.scenario.expect && !run.scenario.expect->bounds.empty();
      const Note note("stop_unfinished",
                      formatted("{} had not ended after the stop at {} when the run did; raise "
                                "the duration, or lower the grace",
                                run.world.name(node), fault.at));
      if (has_bounds && run.demands.judges_objectives) return report.cannot_judge_run(note);
      return report.notes.push_back(note);
    }
  }
}

// Says what a rolling restart waits for, as a code and as a clause about its latest node.
std::pair<std::string_view, std::string_view> awaited_by(const Rollout& rollout,
                                                         const RunView& run) {
  const NodeId node = rollout.node;
  if (rollout.stage == Rollout::Stage::stopping) return {"exit", "it had not exited"};
  if (rollout.stage == Rollout::Stage::starting) {
    if (!run.world.is_up(node)) return {"start", "it was down"};
    if (run.world.is_paused(node)) return {"ready", "it was frozen"};
    if (!run.world.process(node).is_ready()) return {"ready", "it had not become ready again"};
    if (rollout.options().wait_until == RestartGate::caught_up &&
        !run.simulation.catch_ups.has_caught_up(node, run.world.now())) {
      if (!run.simulation.catch_ups.of_group(run.observer.group_of(node)).is_empty())
        return {"caught_up", "it had not caught up"};
      return {"log", "its group had stated no committed entry; use wait_until ready"};
    }
  }
  return {"time", "the fixed wait was not over"};
}

// Returns the index in the scenario's faults. REQUIRES that the rollout has stopped a node.
std::size_t entry_of_rollout(const Rollout& rollout, const RunView& run) {
  return run.injector.history()[rollout.stop_history_index].schedule_index;
}

// A recurring restart that overtakes itself stops several nodes at a time.
void report_overlapping_rollouts(const RunView& run, Report& report) {
  std::map<std::size_t, Time> ends;  // This maps an entry of the schedule to its latest end.
  for (const Rollout& each : run.injector.rollouts()) {
    if (!each.node) continue;
    Time& end = ends[entry_of_rollout(each, run)];
    if (each.fault.at < end)
      return report.notes.push_back(
          {"rolling_restarts_overlap",
           formatted("the rolling restart of {} began before the previous one had ended, so "
                     "several nodes may have been down at once",
                     each.fault.at)});
    end = each.stage == Rollout::Stage::ended ? each.wait_ends_at : Time::max();
  }
}

bool has_missed_leader(const Rollout& rollout) {
  return !rollout.fault.optional && rollout.node && rollout.options().asks_for_leader() &&
         !rollout.has_seen_leader;
}

// Half a rolling restart says too little about its cost, because the leader may be still to come.
void report_unfinished_rollout(const RunView& run, Report& report) {
  const Rollout* unfinished = nullptr;
  std::set<std::size_t> completed_entries;
  bool has_entry_never_completed = false;
  for (const Rollout& each : run.injector.rollouts()) {
    if (each.fault.optional || !each.node) continue;
    if (each.stage == Rollout::Stage::ended) {
      completed_entries.insert(entry_of_rollout(each, run));
    } else if (!each.remaining.empty() || each.stage != Rollout::Stage::waiting) {
      if (!has_entry_never_completed) unfinished = &each;
      has_entry_never_completed |= !completed_entries.contains(entry_of_rollout(each, run));
    }
  }
  if (unfinished == nullptr) return;
  const auto [code, clause] = awaited_by(*unfinished, run);
  Note note("rolling_restart_unfinished",
            formatted("the rolling restart of {} still waited for {} when the run ended: {}",
                      unfinished->fault.at, run.world.name(unfinished->node), clause));
  note.with("remaining", std::uint64_t{unfinished->remaining.size()}).with("awaited", code);
  // The end of the run always cuts off a recurring fault, and random faults may hold a node down.
  const bool is_expected = !has_entry_never_completed || !run.demands.stands_alone;
  is_expected ? report.notes.push_back(note) : report.cannot_judge_run(note);
}

}  // namespace

bool FaultReports::seeks_idle_faults() const {
  const Scenario& scenario = run_.scenario;
  return run_.demands.stands_alone && !scenario.faults.empty() && scenario.client_count() > 0 &&
         !scenario.workload->script;
}

void FaultReports::line(const HistoryLine& line) {
  const std::size_t faults = run_.injector.history().size();
  const bool follows_fault = std::exchange(faults_seen_, faults) != faults;
  if (!line.invocation) {
    last_return_ = line.at();
  } else if (follows_fault && run_.observer.history().open_count() == 1) {
    idle_periods_.push_back({last_return_, line.at()});
  }
}

// REQUIRES that a fault began the period.
bool FaultReports::was_idle(Period period) const {
  if (run_.observer.history().open_count() == 0 && last_return_ <= period.from) return true;
  const auto idle = std::ranges::lower_bound(idle_periods_, period.to, {}, &Period::to);
  return idle != idle_periods_.end() && idle->from <= period.from;
}

// A fault that met no request has tested nothing that clients see. One that repeats has tested
// something if any of its firings has met a request.
void FaultReports::report_idle_faults(Report& report) {
  if (!seeks_idle_faults() || run_.observer.history().invoked_count() == 0 ||
      !run_.observer.violations().empty())
    return;
  std::vector<const FaultRecord*> idle;
  std::set<std::size_t> effective;  // These are indexes into the schedule.
  for (const FaultRecord& each : run_.injector.history()) {
    const Fault& fault = each.fault;
    const FaultProperties kind = properties_of(fault.action);
    if (!each.fired || kind.instant || kind.needs == FaultNeeds::clients) continue;
    if (was_idle({fault.at, saturating_add(fault.at, fault.lasts.value_or(Duration::max()))})) {
      idle.push_back(&each);
    } else {
      effective.insert(each.schedule_index);
    }
  }
  std::vector<std::string> firings;
  for (const FaultRecord* each : idle) {
    if (effective.contains(each->schedule_index)) continue;
    firings.push_back(
        formatted("{} at {}", name_of(each->fault.action), to_brief_text(each->fault.at)));
  }
  constexpr std::size_t max_listed_faults = 3;
  idle_count_ = firings.size();
  if (firings.empty()) return;
  report.notes.push_back(
      {"idle_faults", formatted("{} met no request: {}", counted(idle_count_, "fault"),
                                first_few(firings, max_listed_faults))});
}

Report FaultReports::end_duration() {
  Report report;
  report_idle_faults(report);
  report_fault_outside_model(run_, report);
  if (run_.observer.violations().empty()) report_unfinished_stop(run_, report);
  report_unfinished_rollout(run_, unfinished_rollout_);
  return report;
}

Report FaultReports::end_run() const {
  Report report;
  report_unmet_end_trigger(run_, report);
  report_overlapping_rollouts(run_, report);
  if (std::ranges::any_of(run_.injector.rollouts(), has_missed_leader))
    report.notes.push_back(
        {"restart_order_without_leader",
         "the order of a rolling restart had no effect, because no node was seen to lead"});
  if (run_.observer.violations().empty()) report.add(unfinished_rollout_);
  return report;
}

}  // namespace ballast
