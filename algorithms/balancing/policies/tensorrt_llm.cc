#include <algorithm>

#include "algorithms/balancing/policies/prefix_index.h"

namespace ballast::balancing::tensorrt_llm_policy {
namespace {

struct Options {
  Ratio load_balance_weight{1, 1};
  Ratio match_rate_threshold{1, 10};
  Ratio fair_share_multiplier{2, 1};
  static constexpr std::string_view name = "tensorrt_llm";
  static constexpr auto fields = Fields{
      field("load_balance_weight", &Options::load_balance_weight, "The weight of the load: beta.")
          .at_most(1'000),
      field("match_rate_threshold", &Options::match_rate_threshold,
            "The caches count only if one has more than this share of the prompt."),
      field("fair_share_multiplier", &Options::fair_share_multiplier,
            "A server with this multiple of the mean number of requests gets no more.")
          .at_least(1)
          .at_most(1'000)};
};

// The load of a server is the sum of the uncached prompt tokens of its requests. The product runs
// inside the engine and reads the caches; an index of their size, with the answers, stands in for
// them. Ties go to the lower load, and then to chance.
struct TensorRtLlm final : PolicyOf<TensorRtLlm, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "tensorrt_llm";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: the server with the least tokens to compute + beta * its share of the load * "
      "prompt.";
  static constexpr std::string_view source = "TensorRT-LLM, adp_router.py, KVCacheAwareADPRouter";
  static constexpr PickRule rule = PickRule::nothing;

  struct Sent {
    Time at;
    std::uint32_t tokens = 0;
  };
  struct Server {
    std::vector<Sent> sent;
    std::uint64_t load = 0;
  };
  std::vector<Server> servers;
  PrefixIndex index{32};
  static constexpr auto fields = Fields{field("index", &TensorRtLlm::index)};

  void changed(const Change& change) override {
    servers.resize(change.hosts.size());
    index.changed(change);
    change.poll_engines_every({1'000'000'000});  // only for the sizes of the caches
  }
  void finished(const Finish& f) override {
    Server& server = servers[f.endpoint];
    for (auto each = server.sent.begin(); each != server.sent.end(); ++each) {
      if (each->at != f.now - f.latency) continue;
      server.load -= each->tokens;
      server.sent.erase(each);
      return;
    }
  }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    std::uint64_t requests = 0;
    for (const Candidate& each : p.candidates) {
      requests += each.active;
      // A pick that the balancer rejected (reselections) never finishes.
      Server& server = servers[each.endpoint];
      for (; server.sent.size() > each.active; server.sent.pop_back())
        server.load -= server.sent.back().tokens;
    }
    const Candidate& picked =
        cheapest(p, options.fair_share_multiplier.of(requests / p.candidates.size() + 1));
    Server& server = servers[picked.endpoint];
    server.sent.push_back({p.now, p.prompt().tokens - index.match(p, picked)});
    server.load += server.sent.back().tokens;
    index.insert(p, picked, p.prompt().tokens + p.prompt().answer);
    return picked;
  }

 private:
  // Picks among the servers with fewer than `limit` requests.
  const Candidate& cheapest(const Pick& p, std::uint64_t limit) const {
    const std::uint64_t tokens = p.prompt().tokens;
    std::uint64_t total = 0;
    bool affine = false;
    for (const Candidate& each : p.candidates) {
      if (each.active >= limit) continue;
      total += servers[each.endpoint].load;
      affine = affine || index.match(p, each) > options.match_rate_threshold.of(tokens);
    }
    const Candidate* best = nullptr;
    Wide least = ~Wide{0};
    std::uint64_t ties = 0;
    for (const Candidate& each : p.candidates) {
      if (each.active >= limit) continue;
      const std::uint64_t load = servers[each.endpoint].load;
      const std::uint64_t score =
          score_of(tokens - (affine ? index.match(p, each) : 0), tokens) +
          options.load_balance_weight.of(score_of(load, std::max(total, tokens)));
      const Wide rank = Wide{score} << 64 | load;
      if (rank > least) continue;
      ties = rank == least ? ties + 1 : 1;
      least = rank;
      if (ties == 1 || p.choose(ties) == 0) best = &each;
    }
    return *best;
  }
};

const RegisterPolicy<TensorRtLlm> registered;

}  // namespace
}  // namespace ballast::balancing::tensorrt_llm_policy
