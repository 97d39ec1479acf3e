// Finds a message that the backoff of TCP has held up for long.
#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

class LongestHold final : public Explainer {
 public:
  using Explainer::Explainer;

  void end_run(RunOutcome& outcome) override {
    // One or two losses in a row are normal. Three retransmissions take about 200 + 400 + 800 ms.
    constexpr Duration notable_backoff = 1400_ms;
    const auto& [path, length, until] = outcome.counters.longest_hold;
    if (length < notable_backoff) return;
    explanation_for(outcome).findings.emplace_back(
        TcpBackoff{path.from, path.to, {until - length, until}});
  }
};

const RegisterExplainer<LongestHold> tcp_backoff_explainer(50);

}  // namespace
}  // namespace ballast
