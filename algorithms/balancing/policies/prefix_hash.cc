#include <algorithm>

#include "algorithms/balancing/policies/ring_hosts.h"
#include "sim/base/random.h"

namespace ballast::balancing::prefix_hash_policy {
namespace {

struct Options {
  std::optional<std::uint32_t> prefix;
  Ratio load_factor{5, 4};
  static constexpr std::string_view name = "prefix_hash";
  static constexpr auto fields = Fields{
      field(
          "prefix", &Options::prefix,
          "The number of leading tokens that are hashed. Null: as in KubeAI, the beginning of the "
          "first user message, which follows the system prompt; in a trace, the second block.")
          .at_least(1),
      field("load_factor", &Options::load_factor,
            "The most requests that a server may have, as a multiple of the mean.")
          .at_least(1)
          .at_most(1'000)};
};

// The ring has 256 points for each server. If all servers are above the bound, the owner of the
// hash takes the request. A plain job is hashed by its key.
struct PrefixHash final : PolicyOf<PrefixHash, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "prefix_hash";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: consistent hashing of the beginning of the prompt, with bounded load.";
  static constexpr std::string_view source =
      "KubeAI, PrefixHash (balance_chwbl.go); Mirrokni, Thorup and Zadimoghaddam, 2016";
  static constexpr PickRule rule = PickRule::nothing;
  static constexpr auto fields = Fields{};

  HashRing ring;

  void changed(const Change& change) override { ring = even_ring(change, 256); }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    std::uint64_t total = 1;
    std::uint32_t fewest = p.candidates.front().active;
    for (const Candidate& each : p.candidates) {
      total += each.active;
      fewest = std::min(fewest, each.active);
    }
    const std::uint64_t bound = options.load_factor.of(total) / p.candidates.size();
    for (std::size_t at = ring.at_or_after(hash_of(p));; ++at) {
      const Candidate& each = *p.candidates.find(ring[at].endpoint);
      if (each.active < bound || fewest >= bound) return each;
    }
  }

 private:
  std::uint64_t hash_of(const Pick& p) const {
    if (p.inference == nullptr) return mix(p.key);
    const PromptText& text = p.inference->text;
    if (!options.prefix) return text[text.size() > 1 ? 1 : 0].id;
    std::size_t last = 0;
    while (text[last].end < std::min(*options.prefix, p.prompt().tokens)) ++last;
    return text[last].id;
  }
};

const RegisterPolicy<PrefixHash> registered;

}  // namespace
}  // namespace ballast::balancing::prefix_hash_policy
