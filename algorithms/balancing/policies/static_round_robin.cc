#include "algorithms/balancing/policies/server_map.h"

namespace ballast::balancing::static_round_robin_policy {
namespace {

struct StaticRoundRobin final : PolicyOf<StaticRoundRobin> {
  static constexpr std::string_view name = "static_round_robin";
  static constexpr std::string_view topic = "Round robin and random";
  static constexpr std::string_view summary =
      "Turns in proportion to the weights, from a table that is rebuilt when an endpoint goes up "
      "or down.";
  static constexpr std::string_view source = "HAProxy, lb_map.c";
  static constexpr std::string_view products = "HAProxy: static-rr";
  static constexpr PickRule rule = PickRule::nothing;

  ServerMap map;
  std::uint64_t next = 0;  // a slot
  static constexpr auto fields = Fields{field("next", &StaticRoundRobin::next)};

  void changed(const Change& change) override { map.changed(change); }

  Weighing weighing() const override { return Weighing::configured; }

  PolicyInput input() const override { return PolicyInput::nothing; }

  const Candidate& pick(const Pick& p) override {
    std::size_t at = next < map.size() ? next : 0;
    const Candidate& picked = map.allowed_from(at, p);
    next = at + 1;
    return picked;
  }
};

const RegisterPolicy<StaticRoundRobin> registered;

}  // namespace
}  // namespace ballast::balancing::static_round_robin_policy
