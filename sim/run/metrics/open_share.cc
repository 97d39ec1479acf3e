// The metric open_requests shows a backlog.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

class OpenShare final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    const HistoryRecorder& history = run.observer.history();
    if (history.invoked_count() == 0) return no_requests();
    return MetricValue::quotient(MetricUnit::share, history.open_count(), history.invoked_count());
  }
};

const RegisterMetric<OpenShare> open_requests_metric(
    {.info = {"open_requests", MetricUnit::share,
              "Requests that were still open at the end of the duration."},
     .rank = 130,
     .is_on_demand = true});

}  // namespace
}  // namespace ballast
