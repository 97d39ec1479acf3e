#include <algorithm>

#include "algorithms/balancing/policies/part.h"
#include "algorithms/balancing/policies/prefix_index.h"

namespace ballast::balancing::production_stack_loadaware_policy {
namespace {

struct Options {
  Ratio beta{1, 1};
  static constexpr std::string_view name = "production_stack_loadaware";
  static constexpr auto fields =
      Fields{field("beta", &Options::beta,
                   "The full cache hits that a server loses by having twice the mean load.")
                 .at_most(1'000)};
};

// The router counts the load itself. The product asks LMCache for the cached chunks of 256 tokens;
// an index of the size of each server's cache stands in for it. A prompt that no server has cached
// goes by its session.
struct LoadAware final : PolicyOf<LoadAware, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "production_stack_loadaware";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: the server with the most cached share - beta * (load - mean) / max(1, mean).";
  static constexpr std::string_view source =
      "vLLM production-stack, routing_logic.py, LoadAwareRouter (PR 1035)";
  static constexpr PickRule rule = PickRule::nothing;

  PrefixIndex index{256};
  Part by_session{PolicyChoice{"session_affinity"}};
  static constexpr auto fields = Fields{field("index", &LoadAware::index)};

  void changed(const Change& change) override {
    index.changed(change);
    by_session.changed(change, [](std::uint32_t) { return true; });
    change.poll_engines_every({1'000'000'000});  // only for the sizes of the caches
  }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const std::uint64_t servers = p.candidates.size();
    const std::uint32_t tokens = p.prompt().tokens;
    std::uint64_t total = 0;
    for (const Candidate& each : p.candidates) total += each.active;
    const Candidate* best = nullptr;
    std::uint64_t least = 0;
    bool is_cached = false;
    for (const Candidate& each : p.candidates) {
      const std::uint32_t match = index.match(p, each);
      is_cached = is_cached || match > 0;
      // The negated score, without the terms that all servers share.
      const std::uint64_t cost =
          score_of(tokens - match, tokens) +
          options.beta.of(score_of(each.active * servers, std::max(total, servers)));
      if (best != nullptr && cost >= least) continue;
      best = &each;
      least = cost;
    }
    if (!is_cached) best = &by_session.pick(p);
    index.insert(p, *best, tokens);
    return *best;
  }
};

const RegisterPolicy<LoadAware> registered;

}  // namespace
}  // namespace ballast::balancing::production_stack_loadaware_policy
