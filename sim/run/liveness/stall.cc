#include "sim/run/liveness/stall.h"

#include <utility>
#include <variant>

namespace ballast {
namespace {

class AnswerWatch final : public Observer {
 public:
  explicit AnswerWatch(AwaitedAnswer awaited) : awaited_(std::move(awaited)) {}
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::stated); }
  void see(const Occurrence& seen, const World& /*world*/) override {
    const auto* returned = seen.fact->get_if<Returned>();
    if (returned != nullptr && returned->outcome == Completion::ok)
      has_answer_ =
          has_answer_ || awaited_.stuck == nullptr || awaited_.open.contains(returned->request);
    const auto* invoked = awaited_.stuck == nullptr ? nullptr : seen.fact->get_if<Invoked>();
    if (invoked != nullptr &&
        awaited_.classes->class_of(invoked->operation, invoked->key) == *awaited_.stuck)
      awaited_.open.insert(invoked->request);
  }
  bool has_answer() const { return has_answer_; }

 private:
  AwaitedAnswer awaited_;
  bool has_answer_ = false;
};

}  // namespace

bool repair(Obstacle obstacle, World& world) {
  std::vector<LinkFaultId> link_faults;
  for (const LinkFault& fault : world.network().faults()) {
    if (obstacle == (fault.condition ? Obstacle::link : Obstacle::cut))
      link_faults.push_back(fault.id);
  }
  for (const LinkFaultId fault : link_faults) world.lift(fault);
  // Lifting a condition may create no event.
  bool has_lifted = !link_faults.empty();
  const EventId before = world.last_event();
  for (NodeId node{1}; node.value <= world.node_count(); node = node.next()) {
    if (obstacle == Obstacle::crash) world.restart(node);
    while (obstacle == Obstacle::pause && world.is_paused(node)) world.resume(node);
    for (const ActiveCondition& each : world.conditions(node)) {
      if (obstacle_of(each.what) != obstacle) continue;
      world.lift(each.id);
      has_lifted = true;
    }
  }
  return has_lifted || world.last_event() != before;
}

std::optional<Time> next_answer(World world, Time end, const AwaitedAnswer& awaited,
                                std::uint64_t events) {
  AnswerWatch answer(awaited);
  world.observe(&answer);
  const std::uint64_t event_limit = world.counters().events + events;
  while (world.counters().events < event_limit && world.step(end)) {
    if (answer.has_answer()) return world.now();
  }
  return std::nullopt;
}

std::optional<Obstacle> obstacle_of(const NodeCondition& c) {
  const FaultTarget target = std::visit([](const auto& held) { return held.target; }, c);
  if (target == FaultTarget::load) return std::nullopt;
  if (target == FaultTarget::answers) return Obstacle::errors;
  return target == FaultTarget::disk ? Obstacle::disk : Obstacle::timing;
}

StallEvidence observe_stall(const World& world, Time since,
                            std::optional<Duration> time_to_recover) {
  StallEvidence stall{.since = since, .time_to_recover = time_to_recover};
  for (std::uint32_t node = 1; node <= world.node_count(); ++node) {
    if (!world.is_up({node}) && world.refuses_to_start({node})) stall.damaged.push_back({node});
    if (world.is_writing({node})) stall.flushing.push_back({node});
    for (const ActiveCondition& each : world.conditions({node})) {
      if (obstacle_of(each.what)) stall.conditions.push_back(each);
    }
  }
  return stall;
}

AwaitedAnswer awaited_answer(const RequestClasses& classes, const RequestClass* stuck,
                             const HistoryRecorder& history) {
  AwaitedAnswer awaited{&classes, stuck, {}};
  history.for_each_open([&](const ClientOperation& op) {
    if (stuck != nullptr && classes.class_of(op.operation, op.key) == *stuck)
      awaited.open.insert(op.request);
  });
  return awaited;
}

}  // namespace ballast
