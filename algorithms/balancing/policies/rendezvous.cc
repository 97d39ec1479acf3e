#include "algorithms/balancing/policies/ring_hosts.h"
#include "algorithms/common/hashing.h"
#include "sim/base/fixed_math.h"

namespace ballast::balancing::rendezvous_policy {
namespace {

// A host's hash is uniform in (0, 1), so -ln(hash) / weight is an exponential time with the rate
// `weight`. The earliest time wins. With equal weights, that is the greatest hash.
struct Rendezvous final : PolicyOf<Rendezvous> {
  static constexpr std::string_view name = "rendezvous";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "Highest random weight: the endpoint whose hash together with the request's key is greatest, "
      "in proportion to the weights. Looks at every endpoint.";
  static constexpr std::string_view source =
      "Thaler and Ravishankar, Using name-based mappings to increase hit rates, 1998";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  std::vector<std::uint64_t> seeds;  // by endpoint: the hash of its name

  void changed(const Change& change) override {
    seeds.clear();
    for (const RingHost& host : ring_hosts(change, Which::all)) {
      seeds.push_back(xx_hash(host.name));
    }
  }

  PolicyInput input() const override { return PolicyInput::keys; }

  const Candidate& pick(const Pick& p) override {
    const Candidate* best = nullptr;
    std::uint64_t most = 0;
    std::uint64_t least_time = 0;
    for (const Candidate& candidate : p.candidates) {
      const std::uint64_t hash = xx_hash(p.key_text, seeds[candidate.endpoint]);
      const std::uint64_t time = fixed::minus_log2_of_uniform(hash);
      if (best != nullptr) {
        const Wide mine = static_cast<Wide>(time) * best->weight;
        const Wide least = static_cast<Wide>(least_time) * candidate.weight;
        if (mine > least || (mine == least && hash <= most)) continue;
      }
      best = &candidate;
      most = hash;
      least_time = time;
    }
    return *best;
  }
};

const RegisterPolicy<Rendezvous> registered;

}  // namespace
}  // namespace ballast::balancing::rendezvous_policy
