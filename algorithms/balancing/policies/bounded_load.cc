#include <algorithm>

#include "algorithms/balancing/policies/ring_hosts.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::bounded_load_policy {
namespace {

// envoy    the owner on Envoy's ring, or else the first of a random order that the hash seeds
//          (thread_aware_lb_impl.cc); the least loaded one if all are full
// haproxy  the owner on HAProxy's ring, or else the next ones round the ring (lb_chash.c)
BALLAST_ENUM(Dialect, envoy, haproxy);

struct Options {
  Dialect dialect = Dialect::envoy;
  std::uint64_t balance_factor = 150;
  std::uint64_t min_ring_size = 1'024;
  HaproxyHash function = HaproxyHash::sdbm;
  bool avalanche = true;
  std::uint64_t salt = 0;
  static constexpr std::string_view name = "bounded_load";
  static constexpr Applies for_haproxy{[](auto& c) { return c.dialect == Dialect::haproxy; },
                                       "this option is for the dialect haproxy"};
  static constexpr auto fields = Fields{
      field("dialect", &Options::dialect,
            "Where a request goes if its owner is full. envoy: to the endpoints in a random order "
            "that the key seeds. haproxy: to the next endpoint on the ring."),
      field("balance_factor", &Options::balance_factor,
            "The most requests that an endpoint may have, in percent of its fair share.")
          .at_least(100)
          .at_most(1'000'000),
      field("min_ring_size", &Options::min_ring_size, "The smallest ring, for the dialect envoy.")
          .at_least(1)
          .at_most(8'388'608)
          .only_if([](auto& c) { return c.dialect == Dialect::envoy; },
                   "this option is for the dialect envoy"),
      field("function", &Options::function, "The hash function, for the dialect haproxy.")
          .applies(for_haproxy),
      field("avalanche", &Options::avalanche,
            "Whether the hash is mixed once more, for the dialect haproxy. HAProxy does so if "
            "hash-type names no function, or names avalanche.")
          .applies(for_haproxy),
      field("salt", &Options::salt, "Moves all points: each value gives a different ring.")};
};

struct BoundedLoad final : PolicyOf<BoundedLoad, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "bounded_load";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "Consistent hashing in which an endpoint that has more than its share of the load passes "
      "requests on.";
  static constexpr std::string_view source =
      "Mirrokni, Thorup and Zadimoghaddam, 2016; Envoy, hash_balance_factor; HAProxy, "
      "hash-balance-factor";
  static constexpr std::string_view products =
      "HAProxy: hash-balance-factor (set the dialect haproxy); Envoy: hash_balance_factor";
  static constexpr PickRule rule = PickRule::nothing;

  HashRing ring;
  std::vector<std::uint64_t> before;  // for each candidate, the total weight of the earlier ones
  std::uint64_t total_weight = 0;
  std::uint64_t active = 0;  // requests that have not ended, at whatever endpoint
  std::vector<std::size_t> order;
  static constexpr auto fields = Fields{field("active", &BoundedLoad::active)};

  void changed(const Change& change) override {
    const std::vector<RingHost> hosts = ring_hosts(change, Which::up, options.salt);
    ring = ring_of(hosts);
    before.clear();
    total_weight = 0;
    for (const RingHost& host : hosts) {
      before.push_back(total_weight);
      total_weight += host.weight;
    }
  }
  std::vector<std::uint64_t> ring_shares(std::span<const Host> hosts) const override {
    const bool envoy = options.dialect == Dialect::envoy;
    return ring_of(ring_hosts(hosts, Which::up, options.salt))
        .shares(hosts.size(), envoy ? 64 : 32, envoy ? Owner::next : Owner::nearest);
  }
  void finished(const Finish&) override { --active; }

  Weighing weighing() const override { return Weighing::configured; }
  bool hashes() const override { return true; }

  const Candidate& pick(const Pick& p) override {
    const Candidate& picked = options.dialect == Dialect::envoy ? envoy(p) : haproxy(p);
    ++active;
    return picked;
  }

 private:
  HashRing ring_of(const std::vector<RingHost>& hosts) const {
    return options.dialect == Dialect::envoy
               ? envoy_ring(hosts, options.min_ring_size, 8'388'608, RingHash::xx_hash)
               : haproxy_ring(hosts, options.salt);
  }
  std::uint64_t weight(const Candidates& all, std::size_t place) const {
    const std::uint64_t next = place + 1 < all.size() ? before[place + 1] : total_weight;
    return next - before[place];
  }

  // ((active + 1) * factor + 99) / 100, rounded down, then times the share of the weights, rounded
  // up; at least one.
  std::uint64_t envoy_slots(const Candidates& all, std::size_t place) const {
    const std::uint64_t slots = ((active + 1) * options.balance_factor + 99) / 100;
    const Wide mine =
        (static_cast<Wide>(slots) * weight(all, place) + total_weight - 1) / total_weight;
    return std::max<std::uint64_t>(static_cast<std::uint64_t>(mine), 1);
  }
  const Candidate& envoy(const Pick& p) {
    const Candidates& all = p.candidates;
    const std::uint64_t hash = xx_hash(p.key_text);
    const std::size_t at = allowed_from(ring, ring.at_or_after(hash) + p.attempt, p);
    const std::size_t owner = all.lower_bound(ring[at].endpoint);
    if (all[owner].active <= envoy_slots(all, owner)) return all[owner];
    order.resize(all.size());
    for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
    MersenneTwister random(static_cast<std::uint32_t>(hash));
    std::size_t least = owner;
    for (std::size_t i = 0; i < order.size(); ++i) {
      std::swap(order[i], order[i + random.next() % (order.size() - i)]);
      const std::size_t other = order[i];
      if (other == owner || !p.allows(all[other])) continue;
      const std::uint64_t slots = envoy_slots(all, other);
      if (all[other].active <= slots) return all[other];
      const Wide load = static_cast<Wide>(all[other].active) * envoy_slots(all, least);
      if (load < static_cast<Wide>(all[least].active) * slots) least = other;
    }
    return all[least];
  }

  // A whole number of slots for each unit of weight, and the rest spread over the running sum of
  // weights, so that the slots add up exactly.
  std::uint64_t haproxy_slots(const Candidates& all, std::size_t place) const {
    const std::uint64_t slots = ((active + 1) * options.balance_factor + 99) / 100;
    const std::uint64_t rest = slots % total_weight;
    const std::uint64_t mine = weight(all, place);
    const std::uint64_t share = mine * (slots / total_weight) +
                                (before[place] + mine) * rest / total_weight -
                                before[place] * rest / total_weight;
    return std::max<std::uint64_t>(share, 1);
  }
  const Candidate& haproxy(const Pick& p) const {
    const Candidates& all = p.candidates;
    const std::uint32_t hash = haproxy_hash(p.key_text, options.function, options.avalanche);
    std::size_t at = allowed_from(ring, ring.nearest(hash) + retry_offset(p), p);
    std::size_t place = all.lower_bound(ring[at].endpoint);
    for (int tries = 0; tries < 1000; ++tries) {
      if (all[place].active < haproxy_slots(all, place)) break;
      at = allowed_from(ring, at + 1, p);
      place = all.lower_bound(ring[at].endpoint);
    }
    return all[place];
  }
};

const RegisterPolicy<BoundedLoad> registered;

}  // namespace
}  // namespace ballast::balancing::bounded_load_policy
