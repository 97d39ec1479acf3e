// The controller's rules for machines that run another algorithm: replacements and rolling
// restarts.
#include <utility>

#include "algorithms/recovery/controller.h"
#include "algorithms/recovery/facts.h"

namespace ballast::recovery {

// A call's number follows from the state, so a repetition is the same request in every incarnation.
Request Controller::request_for(const Machine& machine, Purpose purpose, Administration what,
                                NodeId self) {
  const Revision revision = purpose == balancing ? machine.availability_revision() : machine.placed;
  Command command{Operation::administer, static_cast<std::uint64_t>(what), machine.node.value};
  // The revision lets a balancer ignore a command that a newer one has overtaken.
  if (purpose == balancing) command.expected = static_cast<std::int64_t>(revision);
  return {{self, machine.node.value * purposes + purpose, revision}, command};
}

// Takes a ready spare from the zone with the fewest machines in service.
std::optional<Change> Controller::fill_vacancy() const {
  if (view_.vacancies() == 0) return std::nullopt;
  std::optional<Change> best;
  std::uint32_t fewest = 0;
  for (const Machine& spare : view_.machines) {
    if (spare.phase != Phase::spare || spare.unknown()) continue;
    std::uint32_t neighbours = 0;
    for (const Machine& other : view_.machines)
      neighbours += other.zone == spare.zone && other.phase != Phase::spare;
    if (best && neighbours >= fewest) continue;
    best = Change{Action::admit, {}, spare.node};
    fewest = neighbours;
  }
  return best;
}

std::optional<Change> Controller::next_change_of(const Machine& machine) {
  const auto change = [&](Action action, bool is_due) {
    return is_due ? std::optional(Change{action, {}, machine.node}) : std::nullopt;
  };
  if (machine.evicted()) return change(Action::retire, machine.phase != Phase::spare);
  const Duration since = watch(machine.node).phase_at;
  switch (machine.phase) {
    case Phase::serving:
      return change(Action::drain, view_.awaits_restart(machine) && may_disrupt());
    case Phase::draining:
      return change(Action::restart, has_reached(since + config_.drain_time));
    case Phase::starting:
      return change(Action::resume, !machine.unknown() && has_reached(since + config_.min_ready));
    case Phase::spare:
    case Phase::restarting:
      break;
  }
  return std::nullopt;
}

// A learner goes on catching up under the next leader, so a machine is offered as one too.
void Controller::tell_directory(Step<Controller>& step) {
  for (const Machine& machine : view_.machines) {
    const auto& confirmed = watch(machine.node).confirmed;
    if (confirmed[membership] == machine.placed) continue;
    const auto call = [&](Purpose purpose, Administration what) {
      for (const NodeId node : config_.directory_nodes)
        step.call(node, request_for(machine, purpose, what, step.self()));
    };
    const bool leaves = machine.phase == Phase::spare;
    call(membership, leaves ? Administration::remove : Administration::add_voter);
    if (!leaves && confirmed[catching_up] != machine.placed)
      call(catching_up, Administration::add_learner);
  }
}

// The answer to an outdated call shows that it may have undone a later one, which is then repeated.
// A group makes one change at a time, so each success is the moment for the next.
void Controller::on_answer(NodeId, const Answer& answer, Step<Controller>& step) {
  const Machine machine = view_.machine({answer.request.session / purposes});
  if (!machine.node || answer.response.outcome != Outcome::ok) return;
  const auto purpose = static_cast<Purpose>(answer.request.session % purposes);
  const std::uint64_t call = answer.request.sequence;
  std::uint64_t& confirmed = watch(machine.node).confirmed[purpose];
  if (purpose == balancing) {
    if (call != machine.availability_revision() || !machine.is_available()) return;
    // A machine is enabled after each return and each restart, but it was admitted only once.
    const bool is_admission = std::exchange(confirmed, call) < machine.placed;
    if (is_admission && config_.directory_nodes.empty())
      step.observe(AdmissionConfirmed{machine.node});
    return;
  }
  if (std::exchange(confirmed, call) == call || call != machine.placed) return;
  if (purpose == membership && machine.phase != Phase::spare)
    step.observe(AdmissionConfirmed{machine.node});
  tell_directory(step);
}

// Kubernetes takes the pods of an unknown node out of their services at once. Neither the
// toleration nor the eviction budget delays that.
//
// A balancer forgets commands when it restarts, so they are repeated in each round.
void Controller::tell_balancers(Step<Controller>& step) const {
  for (const Machine& machine : view_.machines) {
    if (machine.availability_revision() == 0) continue;
    const auto what = machine.is_available() ? Administration::enable : Administration::disable;
    for (const NodeId node : config_.balancer_nodes)
      step.call(node, request_for(machine, balancing, what, step.self()));
  }
}

}  // namespace ballast::recovery
