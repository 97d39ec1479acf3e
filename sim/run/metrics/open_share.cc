// The metric open_requests shows a backlog.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue open_share(const MeasuredRun& run, const Metric& metric) {
  const RequestTally& requests = run.requests.of(metric);
  if (requests.begun() == 0) return no_requests(metric);
  return MetricValue::quotient(MetricUnit::share, requests.open_requests().count, requests.begun());
}

const RegisterMetric open_requests_metric(
    {.info = {"open_requests", MetricUnit::share,
              "Requests that were still open at the end of the duration."},
     .rank = 130,
     .tags = MetricTags::all_but_outcome,
     .is_on_demand = true,
     .value = open_share});

}  // namespace
}  // namespace ballast
