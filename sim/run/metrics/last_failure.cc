// The metric last_failure says when trouble ended in which some requests still succeeded.
#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

class LastFailure final : public RunMetric, public OperationListener {
 public:
  void on_operation(const HistoryLine& line) override {
    if (!line.invocation && !line.operation->succeeded()) last_failure_ = line.operation->returned;
  }

  MetricValue value(const MeasuredRun& run) const override {
    if (run.observer.history().invoked_count() == 0) return no_requests();
    const bool fails_later = run.aftermath.open_requests.failures > 0;
    const Duration last = (fails_later ? run.world.now() : last_failure_) - Time{};
    if (!fails_at_end(run) && !run.aftermath.all_requests.latest_request.has_failed())
      return MetricValue::exact(last);
    return MetricValue::at_least(last).because("failures_outlast_run",
                                               "the run ends while requests fail",
                                               "let the workload go on for longer");
  }

  // The last request may have failed by chance. But if the service is down, the next one fails too.
  MetricValue follow(const MeasuredRun& run, Continuation&, const Requirement&) const override {
    MetricValue last = value(run);
    if (fails_at_end(run)) last.value = static_cast<std::uint64_t>(run.world.now().ns);
    return last;
  }

  bool only_grows() const override { return true; }

 private:
  static bool fails_at_end(const MeasuredRun& run) {
    return run.aftermath.open_requests.failures > 0 || run.aftermath.all_requests.is_down;
  }

  Time last_failure_;
};

const RegisterMetric<LastFailure> last_failure_metric(
    {.info = {.name = "last_failure",
              .unit = MetricUnit::duration,
              .summary = "The simulated time at which the last request failed, or 0 if none did. "
                         "It is the end of the run if a request that is open then fails later.",
              .is_heavy_tailed = true,
              .shown = MetricShown::on_request},
     .rank = 30});

}  // namespace
}  // namespace ballast
