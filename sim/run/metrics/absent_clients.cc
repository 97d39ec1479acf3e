#include "sim/run/metrics/absent_clients.h"

#include <algorithm>

#include "sim/base/text.h"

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

void AbsentClients::after_faults() {
  if (!run_.demands.judges_objectives || !run_.scenario.expect || run_.scenario.client_count() == 0)
    return;
  const World& world = run_.world;
  bool has_client = false;
  for (NodeId node{run_.scenario.server_count() + 1};
       node.value <= world.node_count() && !has_client; node = node.next())
    has_client = world.is_up(node) && !world.is_paused(node);
  const bool was_absent = !absences_.empty() && absences_.back().to == Time::max();
  if (was_absent && has_client) absences_.back().to = world.now();
  if (!was_absent && !has_client) absences_.push_back({world.now()});
}

bool AbsentClients::has_other_fault_in(const Absence& absence) const {
  return std::ranges::any_of(run_.injector.history(), [&](const FaultRecord& each) {
    const Fault& fault = each.fault;
    const Duration usual = has_duration(fault.action) ? Duration::max() : Duration{};
    return each.fired && fault.at < absence.to &&
           saturating_add(fault.at, fault.lasts.value_or(usual)) >= absence.from &&
           !hits_only_clients(fault.action, run_.scenario.server_count());
  });
}

std::optional<Note> AbsentClients::why_blind() const {
  for (const Absence& each : absences_) {
    const Workload& workload = *run_.scenario.workload;
    if (each.to <= Time{} + workload.start ||
        each.from >= std::min(end_of_asking(workload), run_.world.now()))
      continue;
    if (each.to != Time::max() && !has_other_fault_in(each)) continue;
    return Note("clients_absent",
                formatted("no client ran from {} {}; put a client where the faults spare it",
                          each.from, each.to == Time::max() ? "on" : formatted("to {}", each.to)))
        .with("at", each.from);
  }
  return std::nullopt;
}

}  // namespace ballast
