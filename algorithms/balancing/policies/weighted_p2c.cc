#include "algorithms/balancing/policies/sampling.h"

namespace ballast::balancing::weighted_p2c_policy {
namespace {

struct WeightedP2c final : PolicyOf<WeightedP2c> {
  static constexpr std::string_view name = "weighted_p2c";
  static constexpr std::string_view topic = "Power of two choices";
  static constexpr std::string_view summary =
      "Two draws by weight, which may coincide; the one with the fewer active requests for its "
      "weight; ties go to the first.";
  static constexpr std::string_view source = "Linux, ip_vs_twos.c";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  WeightedDraw weights;

  void changed(const Change& change) override { weights.prepare(change.candidates); }
  const Candidate& pick(const Pick& p) override {
    const Candidate& a = p.candidates[weights.draw(p)];
    const Candidate& b = p.candidates[weights.draw(p)];
    return b.active * a.weight < a.active * b.weight ? b : a;
  }
};

const RegisterPolicy<WeightedP2c> registered;

}  // namespace
}  // namespace ballast::balancing::weighted_p2c_policy
