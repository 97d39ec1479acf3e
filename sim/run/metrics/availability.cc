#include "sim/run/metrics/availability.h"

#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

class Availability final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    AvailabilityTally tally = run.observer.metrics().availability();
    tally.good += run.aftermath.open_requests.availability.good;
    tally.all += run.aftermath.open_requests.availability.all;
    const std::optional<std::uint64_t> share = tally.value();
    return share ? MetricValue::exact(*share) : no_requests();
  }
};

const RegisterMetric<Availability> registered_availability({.info = availability_metric,
                                                            .rank = 40});

}  // namespace
}  // namespace ballast
