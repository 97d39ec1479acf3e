#include "algorithms/balancing/policies/smooth_turns.h"

namespace ballast::balancing::smooth_weighted_round_robin_policy {
namespace {

// Follows ngx_http_upstream_round_robin.c. The picks of a heavy endpoint are spread out: weights 5,
// 1, 1 give a a b a c a a. An endpoint that is down or excluded keeps its credit.
struct SmoothWeightedRoundRobin final : PolicyOf<SmoothWeightedRoundRobin> {
  static constexpr std::string_view name = "smooth_weighted_round_robin";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Turns in proportion to the weights, spread evenly, as nginx takes them.";
  static constexpr std::string_view source = "nginx, ngx_http_upstream_round_robin.c";
  static constexpr std::string_view products = "nginx: the default";
  static constexpr PickRule rule = PickRule::weighted_round_robin;

  SmoothTurns turns;
  EffectiveWeights weights;
  static constexpr auto fields = Fields{field("turns", &SmoothWeightedRoundRobin::turns),
                                        field("weights", &SmoothWeightedRoundRobin::weights)};

  void changed(const Change& change) override { weights.changed(change); }
  void finished(const Finish& f) override { weights.finished(f); }

  PolicyInput input() const override { return PolicyInput::nothing; }

  const Candidate& pick(const Pick& p) override {
    if (weights.lowered.empty()) return turns.pick(p);
    return *turns.pick(
        p.candidates, [&](const Candidate& each) { return p.allows(each); }, weights);
  }
};

const RegisterPolicy<SmoothWeightedRoundRobin> registered;

}  // namespace
}  // namespace ballast::balancing::smooth_weighted_round_robin_policy
