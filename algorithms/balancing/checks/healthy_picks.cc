#include "algorithms/balancing/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

class HealthyPicks final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<HealthSet, StayedBound, Routed>(this); }

  void on(const HealthSet& health, const StatedFact& heard) {
    down_[heard.node][health.endpoint] = health.up ? Down{} : Down{heard.event, heard.at};
  }
  void crashed(NodeId node, Time /*at*/) override { down_[node] = {}; }

  void on(const StayedBound& stayed, const StatedFact& heard) {
    bound_[heard.node] = stayed.ticket;
  }
  void on(const Routed& routed, const StatedFact& heard) {
    decided();
    const Down& down = down_[heard.node][routed.endpoint];
    if (!down.event || std::exchange(bound_[heard.node], {}) == routed.ticket) return;
    raise(heard,
          Sentence("{} sent {} to {} at {}, which it has held to be down since {}", heard.node,
                   routed.request, routed.endpoint, heard.at, down.since),
          {down.event});
  }

 private:
  struct Down {
    EventId event;  // 0 while the endpoint is considered up
    Time since;
  };
  PerNode<PerNode<Down>> down_;  // by balancer and endpoint
  PerNode<Ticket> bound_;
};

const RegisterCheck<HealthyPicks> healthy_picks_check({
    .name = "healthy_picks",
    .summary = "A balancer never picks an endpoint that it considers down.",
    .source = "nginx, HAProxy and Envoy alike",
    .rank = 420,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
