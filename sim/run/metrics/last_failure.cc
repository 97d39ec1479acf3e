// The metric last_failure says when trouble ended in which some requests still succeeded.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

bool fails_at_end(const RequestTally& requests) {
  return requests.open_requests().failures > 0 || requests.is_down();
}

MetricValue time_of_last_failure(const MeasuredRun& run, const Metric& metric) {
  const RequestTally& requests = run.requests.of(metric);
  if (requests.begun() == 0) return no_requests(metric);
  const bool fails_later = requests.open_requests().failures > 0;
  const Duration last = (fails_later ? run.world.now() : requests.last_failure()) - Time{};
  const bool may_go_on =
      requests.latest_request().has_failed() && requests.selection().has_time(run.world.now());
  if (!fails_at_end(requests) && !may_go_on) return MetricValue::exact(last);
  return MetricValue::at_least(last).because("failures_outlast_run",
                                             "the run ends while requests fail",
                                             "let the workload go on for longer");
}

// The last request may have failed by chance. But if the service is down, the next one fails too.
MetricValue follow_last_failure(const MeasuredRun& run, Continuation&, const Requirement& bound) {
  MetricValue last = time_of_last_failure(run, bound.metric);
  if (fails_at_end(run.requests.of(bound.metric)))
    last.value = static_cast<std::uint64_t>(run.world.now().ns);
  return last;
}

const RegisterMetric last_failure_metric(
    {.info = {.name = "last_failure",
              .unit = MetricUnit::duration,
              .summary = "The simulated time at which the last request failed, or 0 if none did. "
                         "It is the end of the run if a request that is open then fails later.",
              .is_heavy_tailed = true,
              .shown = MetricShown::on_request},
     .rank = 30,
     .tags = MetricTags::all_but_outcome,
     .only_grows = true,
     .value = time_of_last_failure,
     .follow = follow_last_failure});

}  // namespace
}  // namespace ballast
