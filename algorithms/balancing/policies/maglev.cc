#include <algorithm>

#include "algorithms/balancing/policies/maglev_table.h"
#include "algorithms/balancing/policies/ring_hosts.h"
#include "algorithms/common/hashing.h"

namespace ballast::balancing::maglev_policy {
namespace {

struct Options {
  std::uint64_t table_size = 65'537;

  std::string problem() const {
    return is_prime(table_size) ? "" : "table_size must be a prime number";
  }
  static constexpr std::string_view name = "maglev";
  static constexpr auto fields =
      Fields{field("table_size", &Options::table_size,
                   "A prime number. At a hundred times the number of endpoints their shares "
                   "differ by 1 % at most.")
                 .at_least(2)
                 .at_most(5'000'011)};
};

struct Maglev final : PolicyOf<Maglev, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "maglev";
  static constexpr std::string_view topic = "Hashing";
  static constexpr std::string_view summary =
      "Consistent hashing by a table in which endpoints take slots in turns, in their own orders.";
  static constexpr std::string_view source = "Eisenbud et al., NSDI 2016; Envoy, maglev_lb.cc";
  static constexpr std::string_view products = "Envoy: MAGLEV";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  std::vector<std::uint32_t> endpoints;  // by slot

  std::string validate(std::size_t count, std::uint64_t /*weight*/) const override {
    return count > options.table_size ? "maglev: the table is smaller than the number of endpoints"
                                      : "";
  }

  void changed(const Change& change) override {
    std::vector<std::pair<std::string, std::uint32_t>> by_name;
    for (const RingHost& host : ring_hosts(change, Which::up)) {
      by_name.emplace_back(host.name, host.endpoint);
    }
    endpoints.clear();
    if (by_name.empty()) return;
    std::sort(by_name.begin(), by_name.end());
    std::vector<MaglevEntry> entries;
    for (const auto& [host, endpoint] : by_name) {
      entries.push_back(maglev_entry(host, change.hosts[endpoint].weight, options.table_size));
    }
    endpoints = maglev_table(entries, options.table_size);
    for (std::uint32_t& slot : endpoints) slot = by_name[slot].second;
  }

  Weighing weighing() const override { return Weighing::configured; }

  PolicyInput input() const override { return PolicyInput::keys; }

  const Candidate& pick(const Pick& p) override {
    std::uint64_t hash = xx_hash(p.key_text);
    if (p.attempt > 0) hash ^= ~std::uint64_t{0} - p.attempt + 1;
    return *p.candidates.find(endpoints[hash % endpoints.size()]);
  }
};

const RegisterPolicy<Maglev> registered;

}  // namespace
}  // namespace ballast::balancing::maglev_policy
