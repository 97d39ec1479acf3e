#include "algorithms/balancing/policy.h"

namespace ballast::balancing::random_policy {
namespace {

struct Random final : PolicyOf<Random> {
  static constexpr std::string_view name = "random";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Each endpoint is equally likely, whatever its weight or load.";
  static constexpr std::string_view source = "Envoy, load_balancers.rst";
  static constexpr std::string_view products = "Envoy: RANDOM";
  static constexpr PickRule rule = PickRule::random;
  static constexpr auto fields = Fields{};

  Weighing weighing() const override { return Weighing::none; }

  PolicyInput input() const override { return PolicyInput::nothing; }

  const Candidate& pick(const Pick& p) override {
    return p.candidates[p.choose(p.candidates.size())];
  }
};

const RegisterPolicy<Random> registered;

}  // namespace
}  // namespace ballast::balancing::random_policy
