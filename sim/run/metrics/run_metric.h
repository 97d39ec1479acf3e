// A metric that every algorithm has is one file in this folder, which registers itself:
//
//   MetricValue crash_count(const MeasuredRun& run, const Metric&) {
//     return MetricValue::exact(run.world.counters().crashes);
//   }
//   const RegisterMetric crashes(
//       {.info = {"crashes", MetricUnit::count, "..."}, .value = crash_count});
//
// It then works in `expect`, in every command, in the result files and in the reference. A metric
// of one algorithm is a Meter instead (sim/protocol/checking/meter.h).
#pragma once

#include <concepts>
#include <memory>

#include "sim/run/metrics/aftermath.h"
#include "sim/run/metrics/service.h"
#include "sim/run/report.h"
#include "sim/scenario/metrics.h"

namespace ballast {

// Shows a run whose duration has ended. Unless a metric covers the later phases, it sees the run
// before a check has healed any fault.
struct MeasuredRun : RunView {
  const Service& service;
  const ClientMetrics& requests;  // They include the ends of the open requests; see aftermath.h.
  const HealingReport& healing;   // Only the later phases fill it in.
  const std::vector<TierReport>& tiers;  // See MetricNeeds::tiers.
};

// A metric that keeps its own tally of the run. It listens until the end of the duration.
class ListeningMetric : public RunListener {
 public:
  ListeningMetric(const RunView& run, const Metric& metric) : run_(run), metric_(metric) {}

  virtual MetricValue value(const MeasuredRun& run) const = 0;
  // The waits that must have settled for this metric, beside those of the clients.
  virtual std::optional<SteadinessMeter> waits(const MeasuredRun&) const { return std::nullopt; }

 protected:
  const RunView run_;
  const Metric metric_;
  const RequestSelection selection_ = selection_of(metric_.selection(), run_.scenario);
};

// This is the ServiceMetric::make of such a metric.
template <std::derived_from<ListeningMetric> M>
std::unique_ptr<ListeningMetric> make_listening(const RunView& run, const Metric& metric) {
  return std::make_unique<M>(run, metric);
}

// Define one at namespace scope.
struct RegisterMetric {
  explicit RegisterMetric(const ServiceMetric& metric) { register_service_metric(metric); }
};

}  // namespace ballast
