// Finds how long the longest rolling restart took.
#include <algorithm>

#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

class Rollouts final : public Explainer {
 public:
  using Explainer::Explainer;

  void end_run(RunOutcome& outcome) override {
    std::optional<Duration> longest;
    for (const Rollout& each : run_.injector.rollouts()) {
      if (!each.fault.optional && each.node && each.stage == Rollout::Stage::ended)
        longest = std::max(longest.value_or(Duration{}), each.wait_ends_at - each.fault.at);
    }
    if (longest) explanation_for(outcome).findings.emplace_back(RollingRestartEnded{*longest});
  }
};

const RegisterExplainer<Rollouts> rolling_restarts_explainer(60);

}  // namespace
}  // namespace ballast
