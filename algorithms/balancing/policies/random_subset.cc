#include <algorithm>

#include "algorithms/balancing/policies/part.h"
#include "algorithms/balancing/policies/ring_hosts.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::random_subset_policy {
namespace {

struct Options {
  std::uint64_t size = 10;
  std::uint64_t seed = 0;
  PolicyChoice policy{"round_robin"};
  static constexpr std::string_view name = "random_subset";
  static constexpr auto fields = Fields{
      field("size", &Options::size, "How many endpoints a balancer uses.").at_least(1),
      field("seed", &Options::seed, "Mixed with the balancer's node number to choose the subset."),
      field("policy", &Options::policy, "Picks within the subset.")};
};

// Health does not change the subset. If the whole subset is down, gRPC fails; this policy falls
// back to the other endpoints.
struct RandomSubset final : PolicyOf<RandomSubset, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "random_subset";
  static constexpr std::string_view topic = "Zones and subsets";
  static constexpr std::string_view summary =
      "Each balancer uses a subset of its own: the endpoints whose hashes with its seed are least.";
  static constexpr std::string_view source = "gRPC proposal A68, random_subsetting";
  static constexpr std::string_view products = "gRPC: random_subsetting";
  static constexpr PickRule rule = PickRule::nothing;

  Part part{options.policy};
  static constexpr auto fields = Fields{field("part", &RandomSubset::part)};

  void changed(const Change& change) override {
    const std::uint64_t seed = xx_hash(KeyBytes(change.self.value).view(), options.seed);
    std::vector<std::pair<std::uint64_t, std::uint32_t>> order;
    for (const RingHost& host : ring_hosts(change, Which::all)) {
      order.emplace_back(xx_hash(host.name, seed), host.endpoint);
    }
    std::sort(order.begin(), order.end());
    std::vector<bool> chosen(order.size());
    bool any = false;
    for (std::size_t i = 0; i < order.size() && i < options.size; ++i) {
      chosen[order[i].second] = true;
      any = any || change.hosts[order[i].second].up;
    }
    part.changed(change, [&](std::uint32_t i) { return !any || chosen[i]; });
  }
  void finished(const Finish& f) override { part.policy().finished(f); }
  void reported(std::uint32_t endpoint, const LoadReport& report, Time now) override {
    part.policy().reported(endpoint, report, now);
  }
  Weighing weighing() const override { return make_policy(options.policy)->weighing(); }

  const Candidate& pick(const Pick& p) override { return part.pick(p); }
};

const RegisterPolicy<RandomSubset> registered;

}  // namespace
}  // namespace ballast::balancing::random_subset_policy
