// The metric recovery_after_healing, which the check `liveness` makes possible. It says nothing
// about an outage within the duration; longest_outage and last_failure do.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue recovery_after_healing(const MeasuredRun& run, const Metric&) {
  const HealingReport& healing = run.healing;
  if (healing.recovery_time) return MetricValue::exact(*healing.recovery_time);
  return healing.at ? MetricValue{}.because("no_answer_after_healing",
                                            "the run ends before it has recovered")
                    : MetricValue{}.because("nothing_healed", "no check has healed a quorum",
                                            R"(add "liveness" to "check")");
}

const RegisterMetric recovery_metric(
    {.info =
         {"recovery_after_healing", MetricUnit::duration,
          "The time from when the check liveness healed a quorum until a new request succeeded."},
     .rank = 120,
     .is_on_demand = true,
     .covers_later_phases = true,
     .value = recovery_after_healing});

}  // namespace
}  // namespace ballast
