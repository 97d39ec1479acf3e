// The metric degraded counts the successes that lack the answer to an optional call.
#include "sim/run/metrics/run_metric.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

class DegradedShare final : public ListeningMetric {
 public:
  using ListeningMetric::ListeningMetric;

  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (line.invocation || line.is_abandoned || !selection_.has_tags(op.operation, op.client) ||
        !selection_.has_time(op.invoked))
      return;
    ++ended_;
    degraded_ += op.is_degraded;
  }

  MetricValue value(const MeasuredRun&) const override {
    return ended_ == 0 ? no_requests(metric_)
                       : MetricValue::quotient(MetricUnit::share, degraded_, ended_);
  }

 private:
  std::uint64_t ended_ = 0;
  std::uint64_t degraded_ = 0;
};

const RegisterMetric degraded_metric(
    {.info = {.name = "degraded",
              .unit = MetricUnit::share,
              .summary = "The share of the ended requests that succeeded although an optional "
                         "call had failed. The tag outcome:degraded selects them.",
              .is_guardrail = true},
     .rank = 45,
     .tags = MetricTags::all_but_outcome,
     .is_on_demand = true,
     .is_called_for = has_optional_calls,
     .make = make_listening<DegradedShare>});

}  // namespace
}  // namespace ballast
