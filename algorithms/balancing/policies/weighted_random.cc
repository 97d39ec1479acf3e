#include "algorithms/balancing/policies/sampling.h"

namespace ballast::balancing::weighted_random_policy {
namespace {

struct WeightedRandom final : PolicyOf<WeightedRandom> {
  static constexpr std::string_view name = "weighted_random";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Each endpoint is likely in proportion to its weight, whatever its load.";
  static constexpr std::string_view source = "textbooks; Envoy's weighted clusters";
  static constexpr std::string_view products = "nginx: random";
  static constexpr PickRule rule = PickRule::weighted_random;
  static constexpr auto fields = Fields{};

  WeightedDraw weights;

  void changed(const Change& change) override { weights.prepare(change.candidates); }
  PolicyInput input() const override { return PolicyInput::nothing; }

  const Candidate& pick(const Pick& p) override { return p.candidates[weights.draw(p)]; }
};

const RegisterPolicy<WeightedRandom> registered;

}  // namespace
}  // namespace ballast::balancing::weighted_random_policy
