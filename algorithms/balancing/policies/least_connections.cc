#include <algorithm>
#include <utility>

#include "algorithms/balancing/policies/smooth_turns.h"

namespace ballast::balancing::least_connections_policy {
namespace {

// haproxy    lb_fwlc.c: an idle server first, then the least (active + 1) * 4096 / eweight, where
//            eweight is 16 times the weight and the division truncates; ties are broken at random
// haproxy_2  the same before 3.2: a tie goes to the server whose load has been the same for longest
// nginx      least_conn: the least active / weight; ties go by smooth weighted round robin
// lvs        wlc: the least active * 256 / weight; ties go to the first
BALLAST_ENUM(Dialect, nginx, haproxy, haproxy_2, lvs);

struct Options {
  Dialect dialect = Dialect::nginx;
  static constexpr std::string_view name = "least_connections";
  static constexpr auto fields =
      Fields{field("dialect", &Options::dialect,
                   "nginx: the least active / weight, ties by smooth weighted round robin. "
                   "haproxy: an idle endpoint, else the least (active + 1) / weight, ties at "
                   "random, as since HAProxy 3.2. haproxy_2: the same, but equals take turns, as "
                   "before 3.2. lvs: like nginx, but ties go to the first (wlc).")};
};

struct LeastConnections final : PolicyOf<LeastConnections, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "least_connections";
  static constexpr std::string_view topic = "Least load";
  static constexpr std::string_view summary =
      "The endpoint with the fewest active requests for its weight.";
  static constexpr std::string_view source =
      "nginx, least_conn; HAProxy, lb_fwlc.c; Linux, ip_vs_wlc.c";
  static constexpr std::string_view products =
      "nginx: least_conn; HAProxy: leastconn (the dialect haproxy_2; since 3.2, haproxy)";
  static constexpr PickRule rule = PickRule::nothing;

  SmoothTurns turns;
  EffectiveWeights weights;
  // For haproxy_2, by endpoint: the weight (0 while down), and when it or the load last changed.
  std::vector<std::uint64_t> known;
  std::vector<std::uint64_t> since;
  std::uint64_t clock = 0;
  static constexpr auto fields =
      Fields{field("turns", &LeastConnections::turns), field("weights", &LeastConnections::weights),
             field("since", &LeastConnections::since)};

  void changed(const Change& change) override {
    weights.changed(change);
    if (options.dialect != Dialect::haproxy_2) return;
    known.resize(change.hosts.size());
    since.resize(change.hosts.size());
    for (std::uint32_t i = 0; i < known.size(); ++i) {
      const Candidate* up = change.candidates.find(i);
      const std::uint64_t weight = up == nullptr ? 0 : up->weight;
      if (std::exchange(known[i], weight) != weight) since[i] = ++clock;
    }
  }
  void finished(const Finish& f) override {
    if (options.dialect == Dialect::nginx) weights.finished(f);
    if (options.dialect == Dialect::haproxy_2) since[f.endpoint] = ++clock;
  }

  const Candidate& pick(const Pick& p) override {
    if (options.dialect == Dialect::haproxy || options.dialect == Dialect::haproxy_2)
      return haproxy(p);
    std::size_t i = 0;
    while (!p.allows(p.candidates[i])) ++i;
    const Candidate* best = &p.candidates[i];
    bool tie = false;
    while (++i < p.candidates.size()) {
      const Candidate& candidate = p.candidates[i];
      if (!p.allows(candidate)) continue;
      const std::uint64_t mine = candidate.active * best->weight;
      const std::uint64_t least = best->active * candidate.weight;
      if (mine < least) best = &candidate;
      tie = mine == least || (tie && mine > least);
    }
    if (!tie || options.dialect == Dialect::lvs) return *best;
    const auto equal = [&](const Candidate& each) {
      return each.active * best->weight == best->active * each.weight && p.allows(each);
    };
    return *turns.pick(p.candidates, equal, weights);
  }

 private:
  std::uint64_t haproxy_key(const Candidate& candidate) const {
    if (candidate.active == 0) return 0;
    const std::uint64_t eweight = std::max<std::uint64_t>(candidate.weight * 16 / weights.scale, 1);
    return (std::uint64_t{candidate.active} + 1) * 4096 / eweight;
  }
  const Candidate& haproxy(const Pick& p) {
    const bool in_turns = options.dialect == Dialect::haproxy_2;
    const Candidate* best = nullptr;
    std::uint64_t least = 0;
    std::uint64_t equals = 0;
    for (const Candidate& candidate : p.candidates) {
      if (!p.allows(candidate)) continue;
      const std::uint64_t key = haproxy_key(candidate);
      if (best == nullptr || key < least) {
        best = &candidate;
        least = key;
        equals = 1;
      } else if (key == least && (in_turns ? since[candidate.endpoint] < since[best->endpoint]
                                           : p.choose(++equals) == 0)) {
        best = &candidate;
      }
    }
    if (in_turns) since[best->endpoint] = ++clock;
    return *best;
  }
};

const RegisterPolicy<LeastConnections> registered;

}  // namespace
}  // namespace ballast::balancing::least_connections_policy
