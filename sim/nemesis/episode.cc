#include "sim/nemesis/episode.h"

#include "sim/base/sentence.h"

namespace ballast {

Fault& Episode::add_fault_at_event(Time at, Selector nodes, std::uint64_t nth, FaultAction action,
                                   Duration lasts) {
  Fault& fault = add_fault(at, std::move(action), lasts);
  fault.when = When{TriggerEvent::any, {}, std::move(nodes), nth};
  return fault;
}

Fault& Episode::add_dependent_fault(std::size_t first, Duration delay, FaultAction action,
                                    Duration lasts) {
  const std::string id = id_of(first);
  // The trigger ignores this time. It lets a caller see whether the fault fits into the run.
  Fault& fault = add_fault(faults_[first].at + delay, std::move(action), lasts);
  fault.after = After{id, FaultBoundary::start};
  fault.delay = delay;
  return fault;
}

const std::string& Episode::id_of(std::size_t fault) {
  return faults_[fault].id = formatted("episode_{}_{}", number_ + 1, fault + 1);
}

NodeId Episode::other_member(NodeId previous) {
  if (!previous || context_.members == 1) return any_member();
  const auto step = static_cast<std::uint32_t>(random_.below(context_.members - 1));
  return {1 + (previous.value + step) % context_.members};
}

void Episode::add_load_burst(Time at, Duration lasts) {
  if (context_.clients == 0) return;
  constexpr LogRange load_burst_factor{2, 10};
  RateChange burst;
  burst.factor = {draw(load_burst_factor), 1};
  add_fault(at, burst, lasts);
}

Selector Episode::leader_or_member() {
  return context_.clients > 0 || context_.has_stated_leader ? Selector::of(Role::leader)
                                                            : Selector::of({any_member()});
}

LinkDelay Episode::slow_links(Selector from, Selector to, const Distribution& delay) {
  auto slow = on_links<LinkDelay>(std::move(from), std::move(to));
  slow.add = delay;
  return slow;
}

}  // namespace ballast
