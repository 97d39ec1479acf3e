// The metric elections.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

class ElectionCount final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    std::uint64_t elections = 0;
    for (const Tenure& each : run.observer.leaders().tenures())
      elections += run.service.has_node(each.node) && !each.is_renewal;
    return MetricValue::exact(elections);
  }
};

const RegisterMetric<ElectionCount> elections_metric(
    {.info = {.name = "elections",
              .unit = MetricUnit::count,
              .summary = "How often a node became the leader, the first time included. A node "
                         "shows that by the fact elected, by its role, or in its log.",
              .shown = MetricShown::on_request},
     .rank = 70});

}  // namespace
}  // namespace ballast
