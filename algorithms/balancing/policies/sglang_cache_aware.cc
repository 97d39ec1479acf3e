#include <algorithm>

#include "algorithms/balancing/policies/prefix_index.h"
#include "sim/base/random.h"

namespace ballast::balancing::sglang_cache_aware_policy {
namespace {

BALLAST_ENUM(OnMiss, shortest_queue, smallest_tree);

BALLAST_ENUM(OnImbalance, shortest_queue, longest_prefix);

struct Options {
  Ratio cache_threshold{3, 10};
  std::uint32_t balance_abs_threshold = 64;
  Ratio balance_rel_threshold{3, 2};
  std::uint32_t max_tree_size = 16'777'216;
  OnMiss on_miss = OnMiss::shortest_queue;
  OnImbalance on_imbalance = OnImbalance::shortest_queue;
  static constexpr std::string_view name = "sglang_cache_aware";
  static constexpr auto fields = Fields{
      field("cache_threshold", &Options::cache_threshold,
            "A prefix counts as a hit if it is more than this share of the prompt."),
      field("balance_abs_threshold", &Options::balance_abs_threshold,
            "Imbalance needs a difference of more than this many requests between two servers."),
      field("balance_rel_threshold", &Options::balance_rel_threshold,
            "Imbalance also needs more than this ratio of their requests.")
          .at_most(1'000),
      field("max_tree_size", &Options::max_tree_size,
            "The tokens that the router remembers for each server: 2^26 characters.")
          .at_least(1),
      field("on_miss", &Options::on_miss,
            "The server for a prompt without a hit. SGLang took smallest_tree until PR 14650."),
      field("on_imbalance", &Options::on_imbalance,
            "The server under imbalance. longest_prefix looks among those within "
            "balance_abs_threshold of the shortest queue, as PR 32195 proposes.")};
};

// The router counts the load itself, and never learns of evictions. If several servers share the
// longest prefix, SGLang's tree names one of them whatever its load; here a hash does.
struct SglangCacheAware final : PolicyOf<SglangCacheAware, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "sglang_cache_aware";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: the server with the longest cached prefix, or the shortest queue on a miss "
      "and under imbalance.";
  static constexpr std::string_view source =
      "SGLang, sgl-model-gateway/src/policies/cache_aware.rs";
  static constexpr PickRule rule = PickRule::nothing;

  PrefixIndex tree{1, options.max_tree_size};
  static constexpr auto fields = Fields{field("tree", &SglangCacheAware::tree)};

  void changed(const Change& change) override { tree.changed(change); }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const Candidate* shortest = &p.candidates.front();
    std::uint32_t most = 0;
    for (const Candidate& each : p.candidates) {
      if (each.active < shortest->active) shortest = &each;
      most = std::max(most, each.active);
    }
    const bool imbalanced = most - shortest->active > options.balance_abs_threshold &&
                            most > options.balance_rel_threshold.of(shortest->active);
    const Candidate& picked = imbalanced ? rebalance(p, *shortest) : follow_cache(p, *shortest);
    tree.insert(p, picked, p.prompt().tokens);
    return picked;
  }

 private:
  const Candidate& follow_cache(const Pick& p, const Candidate& shortest) const {
    const std::uint64_t head = p.inference ? p.inference->text.front().id : 0;
    const Candidate* best = &shortest;
    const Candidate* smallest = &p.candidates.front();
    std::uint32_t longest = 0;
    for (const Candidate& each : p.candidates) {
      if (tree.blocks(each) < tree.blocks(*smallest)) smallest = &each;
      const std::uint32_t match = tree.match(p, each);
      if (match < longest ||
          (match == longest && draw(head, each.endpoint) < draw(head, best->endpoint)))
        continue;
      best = &each;
      longest = match;
    }
    if (longest > options.cache_threshold.of(p.prompt().tokens)) return *best;
    return options.on_miss == OnMiss::smallest_tree ? *smallest : shortest;
  }

  const Candidate& rebalance(const Pick& p, const Candidate& shortest) const {
    if (options.on_imbalance == OnImbalance::shortest_queue) return shortest;
    const Candidate* best = &shortest;
    std::uint32_t longest = 0;
    for (const Candidate& each : p.candidates) {
      if (each.active - shortest.active > options.balance_abs_threshold) continue;
      const std::uint32_t match = tree.match(p, each);
      if (match < longest || (match == longest && each.active >= best->active)) continue;
      best = &each;
      longest = match;
    }
    return *best;
  }
};

const RegisterPolicy<SglangCacheAware> registered;

}  // namespace
}  // namespace ballast::balancing::sglang_cache_aware_policy
