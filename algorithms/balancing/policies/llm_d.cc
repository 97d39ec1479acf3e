#include <algorithm>

#include "algorithms/balancing/policies/prefix_index.h"

namespace ballast::balancing::llm_d_policy {
namespace {

struct Options {
  Ratio prefix_weight{3, 1};
  Ratio queue_weight{2, 1};
  Ratio memory_weight{2, 1};
  std::uint32_t max_prefix = 4'096;
  Duration refresh{50'000'000};
  static constexpr std::string_view name = "llm_d";
  static constexpr auto fields = Fields{
      field("prefix_weight", &Options::prefix_weight,
            "The weight of the cached share of the prompt.")
          .at_most(1'000),
      field("queue_weight", &Options::queue_weight,
            "The weight of the queue: 1 for the shortest, 0 for the longest.")
          .at_most(1'000),
      field("memory_weight", &Options::memory_weight,
            "The weight of the free share of the KV cache.")
          .at_most(1'000),
      field("max_prefix", &Options::max_prefix,
            "Only this many tokens of a prompt are matched: maxPrefixBlocksToMatch, 256, times 16.")
          .at_least(16),
      field("refresh", &Options::refresh, "How often the metrics of the servers are read.")
          .at_least(100'000)};
};

// The weighted scorers with the approximate prefix index. Ties are broken at random. The defaults
// are those of llm-d-inference-scheduler at 520af478: pkg/epp/config/loader/defaults.go and its
// charts.
struct LlmD final : PolicyOf<LlmD, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "llm_d";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: the server with the best weighted sum of cached prefix, short queue and free "
      "memory.";
  static constexpr std::string_view source =
      "llm-d's endpoint picker: prefix-cache-scorer, queue-scorer, kv-cache-utilization-scorer";
  static constexpr PickRule rule = PickRule::nothing;

  static constexpr std::uint32_t block = 16;
  PrefixIndex index{block};
  static constexpr auto fields = Fields{field("index", &LlmD::index)};

  void changed(const Change& change) override {
    index.changed(change);
    change.poll_engines_every(options.refresh);
  }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const std::uint32_t tokens = std::min(p.prompt().tokens, options.max_prefix) / block * block;
    std::uint32_t shortest = ~std::uint32_t{0};
    std::uint32_t longest = 0;
    for (const Candidate& each : p.candidates) {
      shortest = std::min(shortest, p.engine(each).report.waiting);
      longest = std::max(longest, p.engine(each).report.waiting);
    }
    const Candidate* best = nullptr;
    std::uint64_t most = 0;
    std::uint64_t ties = 0;
    for (const Candidate& each : p.candidates) {
      const EngineReport report = p.engine(each).report;
      const std::uint64_t score =
          options.prefix_weight.of(score_of(index.match(p, each), tokens)) +
          options.queue_weight.of(score_of(longest - report.waiting, longest - shortest)) +
          options.memory_weight.of(score_of(1, 1) - score_of(report.used, report.capacity));
      if (score < most) continue;
      ties = score == most ? ties + 1 : 1;
      most = score;
      if (ties == 1 || p.choose(ties) == 0) best = &each;
    }
    index.insert(p, *best, tokens);
    return *best;
  }
};

const RegisterPolicy<LlmD> registered;

}  // namespace
}  // namespace ballast::balancing::llm_d_policy
