// Finds the replica that has been behind for longest when the duration ends.
#include <algorithm>

#include "sim/explain/explanation.h"
#include "sim/run/explainer.h"

namespace ballast {
namespace {

class LastingLag final : public Explainer {
 public:
  using Explainer::Explainer;

  void end_duration(const MeasuredRun& run) override { lags_ = run.service.lasting_lags(); }

  void end_run(RunOutcome& outcome) override {
    if (outcome.metrics.others.of("catch_up_time").kind != MetricValue::Kind::at_least) return;
    explanation_for(outcome).findings.emplace_back(
        ReplicaBehind{std::ranges::min(lags_, {}, &CatchUpTracker::Lag::since), lags_.size()});
  }

 private:
  std::vector<CatchUpTracker::Lag> lags_;
};

const RegisterExplainer<LastingLag> replica_behind_explainer(15);

}  // namespace
}  // namespace ballast
