#include "sim/run/metrics/absent_clients.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/scenario/selection.h"

namespace ballast {
namespace {

// Returns the time until which the scenario wants its clients to ask.
Time end_of_asking(const Workload& workload) {
  if (!workload.script) return workload.stop ? Time{} + *workload.stop : Time::max();
  Time last;
  for (const ScriptedOperation& each : *workload.script) last = std::max(last, each.at);
  return last;
}

bool hits_only_clients(FaultAction action, std::uint32_t servers) {
  std::vector<NodeId> hit;
  for_each_selector(action, [&](const Selector& selector) {
    std::ranges::copy(nodes_of(selector), std::back_inserter(hit));
  });
  return !hit.empty() && std::ranges::min(hit).value > servers;
}

}  // namespace

// A tier's metric may select callers that are no clients. Their requests stem from any client.
AbsentClients::AbsentClients(const RunView& run, const Metric& metric) : run_(run) {
  const RequestSelection selection = selection_of(metric.selection(), run.scenario);
  std::vector<NodeId> all;
  for (std::uint32_t i = 1; i <= run.scenario.client_count(); ++i) {
    all.push_back({run.scenario.server_count() + i});
    if (selection.has_client(all.back())) clients_.push_back(all.back());
  }
  if (clients_.empty()) clients_ = std::move(all);
}

std::vector<AbsentClients> AbsentClients::for_bounds(const RunView& run) {
  std::vector<AbsentClients> all;
  if (!run.demands.judges_objectives || !run.scenario.expect) return all;
  for (const Requirement& bound : run.scenario.expect->bounds) all.emplace_back(run, bound.metric);
  return all;
}

void AbsentClients::after_faults() {
  if (clients_.empty()) return;
  const World& world = run_.world;
  bool has_client = false;
  for (const NodeId node : clients_) {
    const bool asks =
        world.is_up(node) && !world.is_paused(node) && !world.machine(node).is_stopping();
    (asks ? has_client : has_lost_client_) = true;
  }
  const bool was_absent = !absences_.empty() && absences_.back().to == Time::max();
  if (was_absent && has_client) absences_.back().to = world.now();
  if (!was_absent && !has_client) absences_.push_back({world.now(), Time::max()});
}

bool AbsentClients::has_other_fault_in(const Period& absence) const {
  return std::ranges::any_of(run_.injector.history(), [&](const FaultRecord& each) {
    const Fault& fault = each.fault;
    const Duration usual = has_duration(fault.action) ? Duration::max() : Duration{};
    return each.fired && fault.at < absence.to &&
           saturating_add(fault.at, fault.lasts.value_or(usual)) >= absence.from &&
           !hits_only_clients(fault.action, run_.scenario.server_count());
  });
}

std::optional<Note> AbsentClients::why_blind() const {
  for (const Period& each : absences_) {
    const Workload& workload = *run_.scenario.workload;
    if (each.to <= run_.simulation.workload_start ||
        each.from >= std::min(end_of_asking(workload), run_.world.now()))
      continue;
    if (each.to != Time::max() && !has_other_fault_in(each)) continue;
    return Note("clients_absent",
                formatted(
                    "none of its clients ran from {} {}; put a client where the faults spare it",
                    each.from, each.to == Time::max() ? "on" : formatted("to {}", each.to)))
        .with("at", each.from);
  }
  if (!has_lost_client_ || !run_.scenario.workload->script) return std::nullopt;
  const auto due = std::ranges::count_if(*run_.scenario.workload->script, [&](const auto& each) {
    return each.at < run_.world.now();
  });
  if (std::cmp_less(run_.observer.operation_counts().invoked, due))
    return Note("clients_absent", "a fault has kept a client from sending all of its script");
  return std::nullopt;
}

}  // namespace ballast
