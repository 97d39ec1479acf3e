#include <algorithm>
#include <vector>

#include "algorithms/balancing/checks/ticket_table.h"
#include "algorithms/balancing/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Judges balancers whose rule is least_requests. Only endpoints that are up count.
class PicksLeastLoaded final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<PolicySet, HealthSet, Admitted, Routed, Ended>(this);
  }

  void on(const PolicySet& policy, const StatedFact& heard) {
    states_[heard.node].applies = policy.rule == PickRule::least_requests;
  }
  template <class F>
  void on(const F& fact, const StatedFact& heard) {
    BalancerState& state = states_[heard.node];
    if (state.applies) record(fact, state, heard);
  }
  void crashed(NodeId node, Time) override { states_[node] = {}; }

 private:
  struct Endpoint {
    NodeId node;
    std::uint32_t active = 0;
    bool up = false;
    EventId changed = {};  // where `active` last changed
  };
  struct Admission {
    std::uint32_t endpoint = 0;  // its number from 1; 0: not sent yet
    bool ended = false;
  };
  struct BalancerState {
    bool applies = false;  // the balancer's rule is least_requests
    std::vector<Endpoint> endpoints;
    PerNode<std::uint32_t> numbers;  // of endpoints, from 1
    TicketTable<Admission> admissions;

    std::uint32_t number(NodeId node) {
      std::uint32_t& number = numbers[node];
      if (number == 0) {
        endpoints.push_back({node});
        number = static_cast<std::uint32_t>(endpoints.size());
      }
      return number;
    }
    Endpoint& endpoint(NodeId node) { return endpoints[number(node) - 1]; }
    void leave(const Admission& admission, EventId event) {
      if (admission.endpoint == 0) return;
      Endpoint& left = endpoints[admission.endpoint - 1];
      --left.active;
      left.changed = event;
    }
  };

  void record(const HealthSet& health, BalancerState& state, const StatedFact&) {
    state.endpoint(health.endpoint).up = health.up;
  }

  void record(const Admitted& admitted, BalancerState& state, const StatedFact&) {
    if (admitted.ticket == state.admissions.next()) state.admissions.admit();
  }

  void record(const Ended& ended, BalancerState& state, const StatedFact& heard) {
    Admission* admission = state.admissions.find(ended.ticket);
    if (admission == nullptr || admission->ended) return;
    state.leave(*admission, heard.event);
    admission->ended = true;
    state.admissions.drop_ended();
  }

  void record(const Routed& routed, BalancerState& state, const StatedFact& heard) {
    Admission* admission = state.admissions.find(routed.ticket);
    if (admission == nullptr || admission->ended) return;
    state.leave(*admission, heard.event);  // a retry leaves its previous endpoint
    admission->endpoint = state.number(routed.endpoint);
    Endpoint& picked = state.endpoints[admission->endpoint - 1];
    decided();
    if (picked.active > 0 && !routed.redirected) judge(picked, routed, state, heard);
    ++picked.active;
    picked.changed = heard.event;
  }

  void judge(const Endpoint& picked, const Routed& routed, const BalancerState& state,
             const StatedFact& heard) {
    const Endpoint* least = &picked;
    for (const Endpoint& other : state.endpoints) {
      if (other.up && other.active < least->active) least = &other;
    }
    if (least == &picked) return;
    raise(heard,
          Sentence("{} picks the least loaded, but sent {} at {} to {}, which had {} unfinished, "
                   "while {}, also up, had {}",
                   heard.node, routed.request, heard.at, picked.node, picked.active, least->node,
                   least->active),
          {std::min(least->changed, picked.changed), std::max(least->changed, picked.changed)});
  }

  PerNode<BalancerState> states_;
};

const RegisterCheck<PicksLeastLoaded> picks_least_loaded_check({
    .name = "picks_least_loaded",
    .summary = "The policy least_loaded picks an endpoint with the fewest outstanding requests.",
    .source = "nginx, least_conn",
    .rank = 440,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
