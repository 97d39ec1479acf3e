#include "algorithms/balancing/policies/server_map.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::map_hash_policy {
namespace {

struct Options {
  HaproxyHash function = HaproxyHash::sdbm;
  bool avalanche = true;
  static constexpr std::string_view name = "map_hash";
  static constexpr auto fields = Fields{field("function", &Options::function, "The hash function."),
                                        field("avalanche", &Options::avalanche,
                                              "Whether the hash is mixed once more. HAProxy does "
                                              "so only if hash-type names avalanche.")};
};

// The map is rebuilt whenever an endpoint goes up or down, and then most keys move. HAProxy's map
// knows no exclusions. Under the other products' rules, the next slot takes such a request.
struct MapHash final : PolicyOf<MapHash, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "map_hash";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "The hash of the request's key modulo the sum of the weights. A change moves most keys.";
  static constexpr std::string_view source = "HAProxy, hash-type map-based (lb_map.c)";
  static constexpr std::string_view products = "HAProxy: hash-type map-based";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  ServerMap map;

  void changed(const Change& change) override { map.changed(change); }

  Weighing weighing() const override { return Weighing::configured; }

  PolicyInput input() const override { return PolicyInput::keys; }

  bool can_redispatch() const override { return false; }

  const Candidate& pick(const Pick& p) override {
    std::size_t at = haproxy_hash(p.key_text, options.function, options.avalanche) % map.size();
    return map.allowed_from(at, p);
  }
};

const RegisterPolicy<MapHash> registered;

}  // namespace
}  // namespace ballast::balancing::map_hash_policy
