#include "sim/run/liveness/stall.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sim/base/random.h"
#include "sim/fault/leader_timeline.h"
#include "sim/run/liveness/request_classes.h"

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

class LeaderWatch final : public Observer {
 public:
  explicit LeaderWatch(const LeaderTimeline& leaders_so_far) : leaders_(leaders_so_far) {}
  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed);
  }
  void see(const Occurrence& seen, const World& /*world*/) override {
    if (seen.what == OccurrenceKind::crashed) {
      leaders_.crashed(seen.node, seen.at);
    } else {
      leaders_.hear({seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation});
    }
  }
  Time in_office_since() const { return leaders_.in_office_since(); }

 private:
  LeaderTimeline leaders_;
};

// Diagnosing a stall simulates up to eight copies of the world. Each stops after this many events,
// because livelocked nodes would keep it busy.
constexpr std::uint64_t events_per_experiment = 40'000;

// Runs the world until a client gets an answer, and returns the time of the answer.
std::optional<Time> next_answer(World world, Time end, const AwaitedAnswer& awaited,
                                std::uint64_t events = events_per_experiment) {
  AnswerWatch answer(awaited);
  world.observe(&answer);
  const std::uint64_t event_limit = world.counters().events + events;
  while (world.counters().events < event_limit && world.step(end)) {
    if (answer.has_answer()) return world.now();
  }
  return std::nullopt;
}

// Runs the world, and returns whether a leader stays in office for `tenure` by `end`. If the events
// run out first, it suffices that the leader has been in office for over half the time simulated.
bool gets_stable_leader(World world, Time end, const LeaderTimeline& leaders_so_far,
                        Duration tenure) {
  LeaderWatch leader(leaders_so_far);
  world.observe(&leader);
  const Time start = world.now();
  const std::uint64_t event_limit = world.counters().events + events_per_experiment;
  while (world.counters().events < event_limit) {
    if (!world.step(end)) return saturating_add(leader.in_office_since(), tenure) <= end;
    if (saturating_add(leader.in_office_since(), tenure) <= world.now()) return true;
  }
  return leader.in_office_since() < start + (world.now() - start) / 2;
}

// Returns whether there was anything to repair. Lifting a condition may create no event.
bool repair_node(Obstacle obstacle, NodeId node, World& world) {
  const EventId before = world.last_event();
  bool lifted = false;
  switch (obstacle) {
    case Obstacle::crash:
      world.restart(node);
      break;
    case Obstacle::pause:
      while (world.is_paused(node)) world.resume(node);
      break;
    case Obstacle::disk:
    case Obstacle::timing:
    case Obstacle::errors:
      for (const ActiveCondition& each : world.conditions(node)) {
        if (obstacle_of(each.what) != obstacle) continue;
        world.lift(each.id);
        lifted = true;
      }
      break;
    case Obstacle::cut:
    case Obstacle::link:
      break;
  }
  return lifted || world.last_event() != before;
}

bool repair(Obstacle obstacle, World& world) {
  std::vector<LinkFaultId> link_faults;
  for (const LinkFault& fault : world.network().faults()) {
    if (obstacle == (fault.condition ? Obstacle::link : Obstacle::cut))
      link_faults.push_back(fault.id);
  }
  for (const LinkFaultId fault : link_faults) world.lift(fault);
  bool has_repaired = !link_faults.empty();
  for (std::uint32_t node = 1; node <= world.node_count(); ++node) {
    has_repaired = repair_node(obstacle, {node}, world) || has_repaired;
  }
  return has_repaired;
}

// Finds a minimal set of the kinds of faults that keep a stall going, by repairing one kind at a
// time. `recovers` runs a copy of a world, and returns whether the stall ends there.
template <class Experiment>
StallCause diagnose(World world, const Experiment& recovers) {
  // The later kinds come first, and so are ruled out first.
  std::vector<Obstacle> active_obstacles;
  World healthy = world;
  for (std::size_t i = enumerators(Obstacle{}).size(); i-- > 0;) {
    const auto obstacle = static_cast<Obstacle>(i);
    if (repair(obstacle, healthy)) active_obstacles.push_back(obstacle);
  }
  if (!recovers(healthy)) return {StallCause::Kind::stuck};
  if (recovers(world)) return {StallCause::Kind::transient};
  StallCause diagnosis{StallCause::Kind::blocked};
  for (const Obstacle obstacle : active_obstacles) {
    World repaired = world;
    repair(obstacle, repaired);
    if (recovers(repaired)) {
      diagnosis.obstacles.push_back(obstacle);
    } else {
      world = std::move(repaired);
    }
  }
  std::reverse(diagnosis.obstacles.begin(), diagnosis.obstacles.end());
  return diagnosis;
}

}  // namespace

std::optional<Obstacle> obstacle_of(const NodeCondition& c) {
  const FaultTarget target = std::visit([](const auto& held) { return held.target; }, c);
  if (target == FaultTarget::load) return std::nullopt;
  if (target == FaultTarget::answers) return Obstacle::errors;
  return target == FaultTarget::disk ? Obstacle::disk : Obstacle::timing;
}

StallEvidence observe_stall(const World& world, Time since) {
  StallEvidence stall{since};
  for (std::uint32_t node = 1; node <= world.node_count(); ++node) {
    if (!world.is_up({node}) && world.refuses_to_start({node})) stall.damaged.push_back({node});
    if (world.is_writing({node})) stall.flushing.push_back({node});
    for (const ActiveCondition& each : world.conditions({node})) {
      if (obstacle_of(each.what)) stall.conditions.push_back(each);
    }
  }
  return stall;
}

StallEvidence diagnose_stall(const World& world, Time since, Duration limit,
                             const AwaitedAnswer& awaited) {
  StallEvidence stall = observe_stall(world, since);
  const Time end = saturating_add(world.now(), limit);
  stall.diagnosis = diagnose(
      world, [&](const World& each) { return next_answer(each, end, awaited).has_value(); });
  return stall;
}

StallEvidence diagnose_leadership(const World& world, Time since, Duration limit,
                                  const LeaderTimeline& leadership, Duration tenure) {
  StallEvidence stall = observe_stall(world, since);
  stall.awaits_leader = true;
  const Time end = saturating_add(world.now(), limit);
  stall.diagnosis = diagnose(
      world, [&](const World& each) { return gets_stable_leader(each, end, leadership, tenure); });
  return stall;
}

// One long run with a new seed tries as many random timeouts as several short ones, and copies the
// world only once. To be copied, an external program must repeat all its steps since it booted.
std::optional<Duration> answer_with_another_seed(const World& world, std::uint64_t event_multiple,
                                                 const AwaitedAnswer& awaited) {
  constexpr std::uint64_t max_events = 320'000;  // Five nodes can hold thousands of elections.
  World copy = world;
  copy.reseed(mix(world.seed()) + 1);
  const std::uint64_t events = std::min(event_multiple * world.counters().events, max_events);
  const std::optional<Time> at = next_answer(std::move(copy), Time::max(), awaited, events);
  if (!at) return std::nullopt;
  return *at - world.now();
}

bool answers_after_restart(World world, const std::vector<NodeId>& nodes,
                           const AwaitedAnswer& awaited) {
  for (const NodeId node : nodes) world.crash(node);
  for (std::size_t i = enumerators(Obstacle{}).size(); i-- > 0;)
    repair(static_cast<Obstacle>(i), world);
  return next_answer(std::move(world), Time::max(), awaited).has_value();
}

}  // namespace ballast
