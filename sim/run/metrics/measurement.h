// Measures all metrics of one run.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "sim/run/metrics/run_metric.h"
#include "sim/run/metrics/tier_meter.h"

namespace ballast {

// Call the functions in the order in which they are declared.
class Measurement final : private RunListener {
 public:
  Measurement(const RunView& run, const HealingReport& healing);

  // These must listen until the end of the duration.
  std::vector<RunListener*> listeners();
  // Each of these two is null unless the run needs it.
  TierMeter* tier_meter() { return tier_meter_ ? &*tier_meter_ : nullptr; }
  SteadyState* statistics() { return statistics_ ? &*statistics_ : nullptr; }

  // Measures the duration, which has just ended. That may take long, and throw Cancelled. A second
  // call then begins anew, and is quick if the run has been stopped.
  Report end_duration();
  MeasuredRun measured_run() const {
    return {run_, service_.value(), requests_.value(), healing_, service_report_.tiers};
  }
  const ServiceReport& service_report() const { return service_report_; }

  // Measures the metrics that cover the later phases too, and reports all values. A value of the
  // algorithms' meters replaces that of a metric with the same name.
  Report end_run(MetricValues of_meters);

  // `values` are those of all reports together.
  RunMetrics run_metrics(MetricValues values) const;
  // Returns the value on which each bound of `expect` is judged, or nothing if none is judged.
  std::vector<MetricValue> values_of_bounds(const RunMetrics& metrics) const;

 private:
  struct Active {
    Metric metric;
    const ServiceMetric& description;
    std::unique_ptr<ListeningMetric> listener;  // This is null if a function gives the value.
  };

  void line(const HistoryLine& line) override;
  std::span<const Requirement> bounds() const;
  // Returns null unless the bound is on one of `metrics_`.
  const ServiceMetric* description_for(const Requirement& bound) const;
  Report measure(bool later_phases);
  Report follow_bounds(Continuation& copy);

  const RunView run_;
  const HealingReport& healing_;
  std::vector<Active> metrics_;
  std::optional<TierMeter> tier_meter_;
  std::optional<SteadyState> statistics_;
  std::optional<Service> service_;
  std::optional<ClientMetrics> requests_;
  ServiceReport service_report_;
  std::uint32_t spared_leader_group_size_ = 0;
  bool is_cut_short_ = false;  // The duration has not come to its end.
  MetricValues values_;
  std::vector<SteadinessMeter> tier_waits_;
  // Has an element for each bound, which is set if the metric has followed a copy of the run.
  std::vector<std::optional<MetricValue>> followed_;
};

}  // namespace ballast
