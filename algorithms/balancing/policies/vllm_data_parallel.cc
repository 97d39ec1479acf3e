#include "algorithms/balancing/policy.h"

namespace ballast::balancing::vllm_data_parallel_policy {
namespace {

struct Options {
  Duration refresh{100'000'000};
  static constexpr std::string_view name = "vllm_data_parallel";
  static constexpr auto fields =
      Fields{field("refresh", &Options::refresh, "How often the counts of the servers are read.")
                 .at_least(100'000)};
};

// Each request counts as waiting until the next report replaces the counts. The scan begins one
// server further each time, which spreads ties.
struct VllmDataParallel final : PolicyOf<VllmDataParallel, Options> {
  using PolicyOf::PolicyOf;
  static constexpr std::string_view name = "vllm_data_parallel";
  static constexpr std::string_view topic = "LLM inference";
  static constexpr std::string_view summary =
      "For inference: the server with the least 4 * waiting + running, as last reported.";
  static constexpr std::string_view source = "vLLM, v1/engine/core_client.py, DPLBAsyncMPClient";
  static constexpr PickRule rule = PickRule::nothing;

  std::uint64_t turn = 0;
  static constexpr auto fields = Fields{field("turn", &VllmDataParallel::turn)};

  void changed(const Change& change) override { change.poll_engines_every(options.refresh); }

  Weighing weighing() const override { return Weighing::none; }

  const Candidate& pick(const Pick& p) override {
    const Candidate* best = nullptr;
    std::uint64_t least = 0;
    for (std::size_t i = 0; i < p.candidates.size(); ++i) {
      const Candidate& each = p.candidates[(turn + i) % p.candidates.size()];
      const auto [report, sent_since] = p.engine(each);
      const std::uint64_t score = 4 * (std::uint64_t{report.waiting} + sent_since) + report.running;
      if (best != nullptr && score >= least) continue;
      best = &each;
      least = score;
    }
    ++turn;
    return *best;
  }
};

const RegisterPolicy<VllmDataParallel> registered;

}  // namespace
}  // namespace ballast::balancing::vllm_data_parallel_policy
