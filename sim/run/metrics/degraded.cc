// The metric degraded counts the successes that lack the answer to an optional call.
#include "sim/run/metrics/run_metric.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

MetricValue degraded_share(const MeasuredRun& run, const Metric& metric) {
  const RequestTally& tally = run.requests.of(metric);
  const std::uint64_t ended = tally.requests().count();
  return ended == 0 ? no_requests(metric)
                    : MetricValue::quotient(MetricUnit::share, tally.degraded(), ended);
}

const RegisterMetric degraded_metric(
    {.info = {.name = "degraded",
              .unit = MetricUnit::share,
              .summary = "The share of the requests that succeeded although an optional "
                         "call had failed. The tag outcome:degraded selects them.",
              .is_guardrail = true},
     .rank = 45,
     .tags = MetricTags::all_but_outcome,
     .is_on_demand = true,
     .is_called_for = has_optional_calls,
     .value = degraded_share});

}  // namespace
}  // namespace ballast
