#include "sim/run/planned_restarts.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sim/base/sentence.h"

namespace ballast {

Report PlannedRestarts::end_duration() {
  for (const Rollout& each : run_.injector.rollouts())
    awaited_by_rollouts_.push_back(awaited_by(each));
  return run_.observer.violations().empty() ? report_unfinished_stop() : Report{};
}

// Most of the cost of a stop comes when the process ends, so no bound can be judged before that.
Report PlannedRestarts::report_unfinished_stop() const {
  Report report;
  for (const FaultRecord& each : run_.injector.history()) {
    const Fault& fault = each.fault;
    if (!each.fired || fault.optional) continue;
    const Fault& entry = run_.scenario.faults[each.schedule_index];
    if (!entry.action.is<GracefulStop>() || entry.every) continue;
    if (fault.lasts && *fault.lasts <= run_.world.now() - fault.at) continue;
    for (const NodeId node : nodes_of(fault.action.get<GracefulStop>().nodes)) {
      if (!run_.world.machine(node).is_stopping()) continue;
      const bool has_bounds = run_.scenario.expect && !run_.scenario.expect->bounds.empty();
      const Note note("stop_unfinished",
                      formatted("{} had not ended after the stop at {} when the run did; raise "
                                "the duration, or lower the grace",
                                run_.world.name(node), fault.at));
      if (has_bounds && run_.demands.judges_objectives) {
        report.cannot_judge_run(note);
      } else {
        report.notes.push_back(note);
      }
      return report;
    }
  }
  return report;
}

PlannedRestarts::Awaited PlannedRestarts::awaited_by(const Rollout& rollout) const {
  const NodeId node = rollout.node;
  if (rollout.stage == Rollout::Stage::stopping) return {"exit", "it had not exited"};
  if (rollout.stage == Rollout::Stage::starting) {
    if (!run_.world.is_up(node)) return {"start", "it was down"};
    if (run_.world.is_paused(node)) return {"ready", "it was frozen"};
    if (!run_.world.process(node).is_ready()) return {"ready", "it had not become ready again"};
    if (rollout.options().wait_until == RestartGate::caught_up &&
        !run_.simulation.catch_ups.has_caught_up(node, run_.world.now())) {
      if (!run_.simulation.catch_ups.of_group(run_.observer.group_of(node)).is_empty())
        return {"caught_up", "it had not caught up"};
      return {"log", "its group had stated no committed entry; use wait_until ready"};
    }
  }
  return {"time", "the fixed wait was not over"};
}

// A recurring restart that overtakes itself stops several nodes at a time.
std::optional<Note> PlannedRestarts::overlapping_rollouts() const {
  std::map<std::size_t, Time> ends;  // This maps an entry of the schedule to its latest end.
  for (const Rollout& each : run_.injector.rollouts()) {
    if (!each.node) continue;
    Time& end = ends[entry_of(each)];
    if (each.fault.at < end)
      return Note("rolling_restarts_overlap",
                  formatted("the rolling restart of {} began before the previous one had ended, so "
                            "several nodes may have been down at once",
                            each.fault.at));
    end = each.stage == Rollout::Stage::ended ? each.wait_ends_at : Time::max();
  }
  return std::nullopt;
}

// Returns the index in the scenario's faults. REQUIRES that the rollout has stopped a node.
std::size_t PlannedRestarts::entry_of(const Rollout& rollout) const {
  return run_.injector.history()[rollout.stop_history_index].schedule_index;
}

// Half a rolling restart says too little about its cost, because the leader may be still to come.
Report PlannedRestarts::report() const {
  Report report;
  if (const std::optional<Note> overlap = overlapping_rollouts()) report.notes.push_back(*overlap);
  const Rollout* unfinished = nullptr;
  bool lacks_leader = false;
  std::set<std::size_t> completed_entries;
  bool has_entry_never_completed = false;
  for (const Rollout& each : run_.injector.rollouts()) {
    if (each.fault.optional || !each.node) continue;
    lacks_leader |= each.options().asks_for_leader() && !each.has_seen_leader;
    if (each.stage == Rollout::Stage::ended) {
      completed_entries.insert(entry_of(each));
    } else if (!each.remaining.empty() || each.stage != Rollout::Stage::waiting) {
      if (!has_entry_never_completed) unfinished = &each;
      has_entry_never_completed |= !completed_entries.contains(entry_of(each));
    }
  }
  if (lacks_leader)
    report.notes.push_back(
        {"restart_order_without_leader",
         "the order of a rolling restart had no effect, because no node was seen to lead"});
  if (unfinished == nullptr || !run_.observer.violations().empty()) return report;
  const auto index = static_cast<std::size_t>(unfinished - run_.injector.rollouts().data());
  const Awaited& awaited = awaited_by_rollouts_.at(index);
  Note note("rolling_restart_unfinished",
            formatted("the rolling restart of {} still waited for {} when the run ended: {}",
                      unfinished->fault.at, run_.world.name(unfinished->node), awaited.clause));
  note.with("remaining", std::uint64_t{unfinished->remaining.size()}).with("awaited", awaited.code);
  // The end of the run always cuts off a recurring fault, and random faults may hold a node down.
  const bool is_expected = !has_entry_never_completed || !run_.demands.stands_alone;
  is_expected ? report.notes.push_back(note) : report.cannot_judge_run(note);
  return report;
}

}  // namespace ballast
