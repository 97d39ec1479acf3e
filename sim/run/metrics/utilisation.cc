// The metrics that say how busy the busiest server was, as the table of a curve does.
#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"
#include "sim/run/usage.h"

namespace ballast {
namespace {

template <Resource Which>
class Utilisation final : public RunMetric, public OperationListener {
 public:
  Utilisation(const RunView& run, const Metric&) : run_(run) {}

  // The idle time before the first request would make each server look less busy.
  void on_operation(const HistoryLine&) override {
    if (since_.usage.empty()) since_ = mark_usage(run_.scenario, run_.world);
  }

  MetricValue value(const MeasuredRun& run) const override {
    const BusiestNode busiest =
        busiest_since(since_, run.scenario, run.world)[static_cast<std::size_t>(Which)];
    if (busiest.node) return MetricValue::exact(busiest.share);
    return MetricValue{}.because("resource_unused", formatted("no server has used its {}", Which),
                                 "give that a cost, for example with \"hardware\"");
  }

 private:
  const RunView run_;
  UsageMark since_;
};

ServiceMetric utilisation_metric(std::string_view name, std::string_view summary) {
  return {.info = {name, MetricUnit::share, summary}, .rank = 110, .is_on_demand = true};
}

const RegisterMetric<Utilisation<Resource::cpu>> cpu_utilisation(utilisation_metric(
    "cpu_utilisation",
    "The share of the time since the first request for which the busiest server's CPU was busy."));
const RegisterMetric<Utilisation<Resource::nic>> nic_utilisation(
    utilisation_metric("nic_utilisation", "The same as cpu_utilisation, for the NIC."));
const RegisterMetric<Utilisation<Resource::disk>> disk_utilisation(
    utilisation_metric("disk_utilisation", "The same as cpu_utilisation, for the disk."));
const RegisterMetric<Utilisation<Resource::workers>> workers_utilisation(utilisation_metric(
    "workers_utilisation",
    "The same as cpu_utilisation, for the workers of a server that declares its capacity."));

}  // namespace
}  // namespace ballast
