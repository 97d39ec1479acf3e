#include "algorithms/balancing/policies/ring_hosts.h"
#include "algorithms/balancing/policies/smooth_turns.h"
#include "algorithms/common/hash_ring.h"
#include "algorithms/common/hashing.h"
#include "sim/base/text.h"

namespace ballast::balancing::ring_hash_policy {
namespace {

// envoy    ketama by xxHash; the ring holds the endpoints that are up; Pick::attempt k goes to the
//          k-th point further on
// nginx    CRC-32; the ring holds all endpoints; a point whose endpoint is down or excluded passes
//          the request on to the next one, after 20 of them to smooth turns
// haproxy  the ring holds the endpoints that are up; the nearer of the points before and after
BALLAST_ENUM(Dialect, envoy, nginx, haproxy);

constexpr std::uint64_t max_points = 8'388'608;  // as Envoy has it
constexpr std::uint64_t nginx_points = 160;

struct Options {
  Dialect dialect = Dialect::envoy;
  std::uint64_t min_ring_size = 1'024;
  std::uint64_t max_ring_size = max_points;
  RingHash hash_function = RingHash::xx_hash;
  HaproxyHash function = HaproxyHash::sdbm;
  bool avalanche = true;
  std::uint64_t salt = 0;

  std::string problem() const {
    return min_ring_size > max_ring_size ? "min_ring_size is larger than max_ring_size" : "";
  }
  static constexpr std::string_view name = "ring_hash";
  static constexpr Applies for_envoy{[](auto& c) { return c.dialect == Dialect::envoy; },
                                     "this option is for the dialect envoy"};
  static constexpr Applies for_haproxy{[](auto& c) { return c.dialect == Dialect::haproxy; },
                                       "this option is for the dialect haproxy"};
  static constexpr auto fields = Fields{
      field("dialect", &Options::dialect,
            "The ring layout: envoy (ketama), nginx (160 points for each unit of weight) or "
            "haproxy (16)."),
      field("min_ring_size", &Options::min_ring_size,
            "The smallest ring, for the dialect envoy. gRPC has the same default.")
          .at_least(1)
          .at_most(max_points)
          .applies(for_envoy),
      field("max_ring_size", &Options::max_ring_size,
            "The largest ring, for the dialect envoy. gRPC's default is 4096.")
          .at_least(1)
          .at_most(max_points)
          .applies(for_envoy),
      field("hash_function", &Options::hash_function, "The hash function, for the dialect envoy.")
          .applies(for_envoy),
      field("function", &Options::function, "The hash function, for the dialect haproxy.")
          .applies(for_haproxy),
      field("avalanche", &Options::avalanche,
            "Whether the hash is mixed once more, for the dialect haproxy. HAProxy does so if "
            "hash-type names no function, or names avalanche.")
          .applies(for_haproxy),
      field("salt", &Options::salt, "Moves all points: each value gives a different ring.")};
};

struct RingHashPolicy final : PolicyOf<RingHashPolicy, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "ring_hash";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "Consistent hashing: the endpoint whose point follows the hash of the request's key on a "
      "ring.";
  static constexpr std::string_view source =
      "Envoy, ring_hash_lb.cc; gRPC proposal A42; nginx, hash consistent; HAProxy, lb_chash.c";
  static constexpr std::string_view products =
      "nginx: hash consistent (set the dialect nginx); HAProxy: hash-type consistent (set the "
      "dialect haproxy); Envoy: RING_HASH; gRPC: ring_hash";
  static constexpr PickRule rule = PickRule::nothing;

  HashRing ring;
  SmoothTurns turns;  // nginx's fallback
  static constexpr auto fields = Fields{field("turns", &RingHashPolicy::turns)};

  std::string validate(std::size_t /*endpoints*/, std::uint64_t weight) const override {
    if (options.dialect != Dialect::nginx || weight <= max_points / nginx_points) return {};
    return "ring_hash: nginx lays 160 points for each unit of weight; " + with_commas(weight) +
           " units are more than the " + with_commas(max_points) + " points that a ring may have";
  }

  void changed(const Change& change) override {
    // nginx builds its ring only once.
    if (options.dialect != Dialect::nginx || ring.size() == 0) ring = ring_of(change.hosts);
  }
  std::vector<std::uint64_t> ring_shares(std::span<const Host> hosts) const override {
    const bool haproxy = options.dialect == Dialect::haproxy;
    return ring_of(hosts).shares(hosts.size(), options.dialect == Dialect::envoy ? 64 : 32,
                                 haproxy ? Owner::nearest : Owner::next);
  }

  Weighing weighing() const override {
    return options.dialect == Dialect::nginx ? Weighing::current : Weighing::configured;
  }

  PolicyInput input() const override { return PolicyInput::keys; }

  const Candidate& pick(const Pick& p) override {
    switch (options.dialect) {
      case Dialect::envoy: {
        const std::size_t at = ring.at_or_after(ring_hash(options.hash_function, p.key_text));
        return *p.candidates.find(ring[allowed_from(ring, at + p.attempt, p)].endpoint);
      }
      case Dialect::nginx:
        return nginx(p, ring.at_or_after(crc32(p.key_text)) + retry_offset(p));
      case Dialect::haproxy:
        break;
    }
    const std::size_t at =
        ring.nearest(haproxy_hash(p.key_text, options.function, options.avalanche));
    return *p.candidates.find(ring[allowed_from(ring, at + retry_offset(p), p)].endpoint);
  }

 private:
  HashRing ring_of(std::span<const Host> hosts) const {
    switch (options.dialect) {
      case Dialect::envoy:
        return envoy_ring(ring_hosts(hosts, Which::up, options.salt), options.min_ring_size,
                          options.max_ring_size, options.hash_function);
      case Dialect::nginx:
        return nginx_ring(ring_hosts(hosts, Which::all, options.salt));
      case Dialect::haproxy:
        return haproxy_ring(ring_hosts(hosts, Which::up, options.salt), options.salt);
    }
    return {};
  }
  const Candidate& nginx(const Pick& p, std::size_t at) {
    for (std::size_t tries = 0; tries <= 20; ++tries) {
      const Candidate* found = p.candidates.find(ring[at + tries].endpoint);
      if (found != nullptr && p.allows(*found)) return *found;
    }
    return turns.pick(p);
  }
};

const RegisterPolicy<RingHashPolicy> registered;

}  // namespace
}  // namespace ballast::balancing::ring_hash_policy
