#include "algorithms/balancing/checks/ticket_table.h"
#include "algorithms/balancing/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Failures count only while all endpoints are up: otherwise the limit on the share of ejected
// endpoints may excuse the balancer. A balancer states an ejection before the end of the request.
class EjectsOutliers final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<EjectionRuleSet, HealthSet, Admitted, Routed, Ended>(this);
  }

  void on(const EjectionRuleSet& rule, const StatedFact& heard) {
    balancers_[heard.node].consecutive = rule.consecutive;
  }
  void on(const HealthSet& health, const StatedFact& heard) {
    Known& known = balancers_[heard.node];
    Endpoint& endpoint = known.endpoints[health.endpoint];
    if (endpoint.up == health.up) return;
    endpoint.up = health.up;
    known.down += health.up ? -1 : 1;
    known.changed = heard.event;
  }
  template <class F>
  void on(const F& fact, const StatedFact& heard) {
    Known& known = balancers_[heard.node];
    if (known.consecutive > 0) follow(fact, known, heard);
  }
  void crashed(NodeId node, Time /*at*/) override { balancers_[node] = {}; }

 private:
  struct Endpoint {
    bool up = true;
    std::uint32_t failures = 0;  // in a row
    EventId first_failure;
  };
  struct Admission {
    NodeId endpoint;  // 0: not sent
    bool ended = false;
  };
  struct Known {
    std::uint32_t consecutive = 0;  // 0: the balancer has stated no rule
    std::int64_t down = 0;          // endpoints
    EventId changed;                // the last change of health
    PerNode<Endpoint> endpoints;
    TicketTable<Admission> admissions;
  };

  void follow(const Admitted& admitted, Known& known, const StatedFact&) {
    if (admitted.ticket == known.admissions.next()) known.admissions.admit();
  }
  void follow(const Routed& routed, Known& known, const StatedFact&) {
    if (Admission* admission = known.admissions.find(routed.ticket)) {
      admission->endpoint = routed.endpoint;
    }
  }
  [[gnu::noinline]] void follow(const Ended& ended, Known& known, const StatedFact& heard) {
    Admission* admission = known.admissions.find(ended.ticket);
    if (admission == nullptr || admission->ended) return;
    const NodeId node = admission->endpoint;
    admission->ended = true;
    known.admissions.drop_ended();
    const bool has_outcome = ended.ending != Ending::forwarded &&
                             ended.ending != Ending::cancelled &&
                             ended.ending != Ending::redirected;
    if (!node || known.down > 0 || !has_outcome) return;
    decided();

    Endpoint& endpoint = known.endpoints[node];
    if (ended.ending == Ending::completed) {
      endpoint.failures = 0;
      return;
    }
    if (endpoint.first_failure <= known.changed) endpoint.failures = 0;
    if (endpoint.failures++ == 0) endpoint.first_failure = heard.event;
    if (endpoint.failures < known.consecutive) return;
    raise(heard,
          Sentence("{} has not ejected {} at {}, although {} requests in a row failed there",
                   heard.node, node, heard.at, endpoint.failures),
          {endpoint.first_failure == heard.event ? EventId{} : endpoint.first_failure});
  }

  PerNode<Known> balancers_;
};

const RegisterCheck<EjectsOutliers> ejects_outliers_check({
    .name = "ejects_outliers",
    .summary = "While all endpoints are up, one that fails too often in a row is ejected. "
               "Checks balancers without retries, hedging and a panic threshold.",
    .source = "Envoy, outlier detection: consecutive 5xx",
    .rank = 450,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
