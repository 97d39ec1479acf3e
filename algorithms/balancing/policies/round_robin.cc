#include "algorithms/balancing/policy.h"

namespace ballast::balancing::round_robin_policy {
namespace {

constexpr std::uint32_t undecided = ~std::uint32_t{0};

struct Options {
  bool random_start = false;
  static constexpr std::string_view name = "round_robin";
  static constexpr auto fields =
      Fields{field("random_start", &Options::random_start,
                   "Whether to start at a random endpoint. Otherwise all balancers that start "
                   "together begin with the same endpoint.")};
};

struct RoundRobin final : PolicyOf<RoundRobin, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "round_robin";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Each endpoint in its turn, in ascending order, whatever its weight or load.";
  static constexpr std::string_view source = "every balancer has it";
  static constexpr std::string_view products =
      "Envoy: ROUND_ROBIN with equal weights; gRPC: "
      "round_robin; Finagle: roundRobin";
  static constexpr PickRule rule = PickRule::round_robin;

  // The next pick is the first endpoint that is up, from this one on.
  std::uint32_t next = options.random_start ? undecided : 0;
  static constexpr auto fields = Fields{field("next", &RoundRobin::next)};

  Weighing weighing() const override { return Weighing::none; }

  PolicyInput input() const override { return PolicyInput::nothing; }

  const Candidate& pick(const Pick& p) override {
    if (next == undecided) next = p.candidates[p.choose(p.candidates.size())].endpoint;
    while (true) {
      const std::size_t turn = p.candidates.lower_bound(next);
      const Candidate& picked = p.candidates[turn == p.candidates.size() ? 0 : turn];
      next = picked.endpoint + 1;
      if (p.allows(picked)) return picked;
    }
  }
};

const RegisterPolicy<RoundRobin> registered;

}  // namespace
}  // namespace ballast::balancing::round_robin_policy
