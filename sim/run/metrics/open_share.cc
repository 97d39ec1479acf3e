// The metric open_requests shows a backlog.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

class OpenShare final : public RunMetric {
 public:
  OpenShare(const RunView&, const Metric& metric) : metric_(metric) {}

  MetricValue value(const MeasuredRun& run) const override {
    const RequestTally& requests = run.requests.of(metric_);
    if (requests.begun() == 0) return no_requests(metric_);
    return MetricValue::quotient(MetricUnit::share, requests.open_requests().count,
                                 requests.begun());
  }

 private:
  Metric metric_;
};

const RegisterMetric<OpenShare> open_requests_metric(
    {.info = {"open_requests", MetricUnit::share,
              "Requests that were still open at the end of the duration."},
     .rank = 130,
     .tags = MetricTags::all_but_outcome,
     .is_on_demand = true});

}  // namespace
}  // namespace ballast
