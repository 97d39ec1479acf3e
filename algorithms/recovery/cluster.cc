#include "algorithms/recovery/cluster.h"

#include <algorithm>
#include <set>
#include <utility>

namespace ballast::recovery {
namespace {

void change_task(Task& task, const Change& change) {
  switch (change.action) {
    case Action::want:
      task.id = change.task;
      task.service = change.service;
      task.exclusive = change.exclusive;
      task.wanted = {change.identity, change.megabytes};
      break;
    case Action::mark_unready:
      task.status = Status::unknown;
      break;
    case Action::create_volume:
      task.volume = {change.identity, change.megabytes};
      break;
    case Action::resize_volume:
      task.volume.megabytes = change.megabytes;
      break;
    case Action::delete_volume:
      task.volume = {};
      task.holder = {};
      task.complete = false;
      break;
    case Action::assign:
      task.node = change.node;
      task.attempt = change.attempt;
      task.mounted = task.volume;
      break;
    case Action::stop:
      task.stopping = true;
      break;
    case Action::release:
      task.node = {};
      task.status = Status::pending;
      task.stopping = false;
      break;
    case Action::report:
      task.status = change.status;
      if (task.status == Status::running) task.holder = task.node;
      break;
    case Action::complete:
      task.complete = true;
      break;
    default:
      break;
  }
}

void change_machine(Machine& machine, const Change& change, Revision revision) {
  const auto enter = [&](Phase phase) {
    machine.phase = phase;
    machine.phase_since = revision;
  };
  switch (change.action) {
    case Action::mark_unknown:
      machine.unknown_since = revision;
      break;
    case Action::mark_ready:
      machine.unknown_since = 0;
      machine.last_return = revision;
      break;
    case Action::evict:
      machine.last_eviction = revision;
      break;
    case Action::join:
      if (!change.spare) break;
      [[fallthrough]];
    case Action::retire:
      machine.placed = revision;
      return enter(Phase::spare);
    case Action::admit:
      machine.placed = machine.started = revision;
      [[fallthrough]];
    case Action::resume:
      return enter(Phase::serving);
    case Action::drain:
      return enter(Phase::draining);
    case Action::restart:
      return enter(Phase::restarting);
    case Action::boot:
      // The first report may come from a process that is older than the order to restart.
      if (std::exchange(machine.booted, change.booted) && machine.phase >= Phase::restarting) {
        machine.started = revision;
        enter(Phase::starting);
      }
      break;
    default:
      break;
  }
}

}  // namespace

void Cluster::apply(const Change& change) {
  ++revision;
  if (change.task) {
    if (change.task.value == tasks.size() + 1) tasks.emplace_back();
    if (change.task.value <= tasks.size()) change_task(tasks[change.task.value - 1], change);
    return;
  }
  if (change.action == Action::roll_out) rollout = revision;
  if (change.action == Action::join) {
    machines.push_back({change.node, change.zone});
    wanted += !change.spare;
  }
  if (!machine(change.node).node) return;
  Machine& changed = machines[change.node.value - machines.front().node.value];
  Zone& zone = zones[changed.zone];
  zone.size += change.action == Action::join;
  zone.unknown -= changed.unknown();
  change_machine(changed, change, revision);
  zone.unknown += changed.unknown();
}

std::uint32_t Cluster::vacancies() const {
  std::uint32_t in_service = 0;
  for (const Machine& each : machines) in_service += each.phase != Phase::spare;
  return wanted - std::min(wanted, in_service);
}

std::uint32_t Cluster::unavailable() const {
  std::uint32_t available = 0;
  for (const Machine& each : machines) available += each.is_available();
  return wanted - std::min(wanted, available);
}

Machine Cluster::machine(NodeId node) const {
  const std::size_t index = machines.empty() ? 0 : node.value - machines.front().node.value;
  return index < machines.size() ? machines[index] : Machine{};
}

Task Cluster::task(TaskId id) const {
  return id && id.value <= tasks.size() ? tasks[id.value - 1] : Task{};
}

std::vector<NodeId> Cluster::sources(const Task& of) const {
  std::vector<NodeId> found;
  std::set<NodeId> seen;
  for (const Task& peer : tasks) {
    if (peer.service != of.service || !peer.holder || machine(peer.holder).unknown()) continue;
    if (seen.insert(peer.holder).second) found.push_back(peer.holder);
  }
  return found;
}

// If many machines seem gone, the network is the likelier cause. A zone that is gone as a whole
// is evicted at the normal rate, as long as another zone can take its tasks.
std::optional<Duration> Policy::budget(const Cluster& cluster, std::uint32_t zone) const {
  const Zone* counted = cluster.zones.find(zone);
  const auto [size, gone] = counted == nullptr ? Zone{} : *counted;
  const bool any_ready = std::ranges::any_of(
      cluster.zones, [](const auto& each) { return each.second.unknown < each.second.size; });
  if (!any_ready) return std::nullopt;
  if (gone == size || gone < 3 || gone * 100 < size * unhealthy_percent) return eviction_interval;
  if (size > large_zone) return slow_eviction_interval;
  return std::nullopt;
}

}  // namespace ballast::recovery
