// A metric that every algorithm has is one file in this folder, which registers itself:
//
//   class Crashes final : public RunMetric {
//    public:
//     MetricValue value(const MeasuredRun& run) const override {
//       return MetricValue::exact(run.world.counters().crashes);
//     }
//   };
//   const RegisterMetric<Crashes> crashes({.info = {"crashes", MetricUnit::count, "..."}});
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

// A run has one object of each metric. The constructor takes nothing, or `(const RunView&, const
// Metric&)`. A metric that also derives from RunListener listens until the end of the duration.
class RunMetric {
 public:
  virtual ~RunMetric() = default;

  // Returns the value within the run, which the result files show.
  virtual MetricValue value(const MeasuredRun& run) const = 0;
  // Returns the value on which a bound is judged. If something that counts is under way at the end
  // of the run, the metric steps the copy until that has ended, or has missed the bound.
  virtual MetricValue follow(const MeasuredRun& run, Continuation& /*copy*/,
                             const Requirement& /*bound*/) const {
    return value(run);
  }
  // Whether the rest of a run that was cut short could only have raised the value.
  virtual bool only_grows() const { return false; }
  // Returns the notes and findings that go with the value.
  virtual Report report(const MeasuredRun& /*run*/) const { return {}; }
};

// Define one at namespace scope.
template <std::derived_from<RunMetric> M>
struct RegisterMetric {
  explicit RegisterMetric(ServiceMetric metric) {
    metric.make = [](const RunView& run, const Metric& which) -> std::unique_ptr<RunMetric> {
      if constexpr (std::default_initializable<M>) {
        return std::make_unique<M>();
      } else {
        return std::make_unique<M>(run, which);
      }
    };
    register_service_metric(metric);
  }
};

}  // namespace ballast
