// The metric amplification says how much load retries and hedges add, without naming a tier.

#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue highest_amplification(const MeasuredRun& run, const Metric&) {
  MetricValue highest = no_requests();
  for (const TierReport& tier : run.tiers) {
    const MetricValue own = tier.amplification();
    if (own.value > highest.value) highest = own;
  }
  return highest;
}

const RegisterMetric amplification_metric(
    {.info = {"amplification", MetricUnit::number,
              "The attempts for each different request, at the tier or behind the balancer where "
              "that is highest."},
     .rank = 100,
     .needs = MetricNeeds::tiers,
     .is_on_demand = true,
     .value = highest_amplification});

}  // namespace
}  // namespace ballast
