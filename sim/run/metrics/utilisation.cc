// The metrics that say how busy the busiest server was.
#include "sim/base/text.h"
#include "sim/run/metrics/busy_workers.h"
#include "sim/run/metrics/run_metric.h"
#include "sim/run/usage.h"

namespace ballast {
namespace {

template <Resource Which>
class Utilisation final : public ListeningMetric {
 public:
  using ListeningMetric::ListeningMetric;

  OccurrenceMask wants() const override {
    return Which == Resource::workers ? BusyWorkers::occurrences : 0;
  }
  void see(const Occurrence& seen, const World& world) override {
    if (workers_) workers_->see(seen, world);
  }

  // The idle time before the first request, and after the last one of a finite workload, would
  // make each server look less busy. The warm-up does not count either.
  void line(const HistoryLine& line) override {
    if (line.at() < run_.scenario.measured_from()) return;
    if (since_.usage.empty()) {
      since_ = mark_usage(run_.scenario, run_.world);
      if (Which == Resource::workers) workers_.emplace(run_.scenario.server_count(), run_.world);
    }
    if (is_workload_idle()) until_last_request_ = busiest_until_now();
  }

  MetricValue value(const MeasuredRun&) const override {
    if (since_.usage.empty()) return no_requests();
    const BusiestNode busiest =
        until_last_request_ && is_workload_idle() ? *until_last_request_ : busiest_until_now();
    if (busiest.node) return MetricValue::exact(busiest.share);
    return MetricValue{}.because(
        "resource_unused", formatted("no server has used its {}", Which),
        Which == Resource::disk
            ? "under group commit only the bytes count, so give the disk a bandwidth"
            : "give that a cost, for example with \"hardware\"");
  }

 private:
  bool is_workload_idle() const {
    return run_.scenario.workload->is_finite() && run_.observer.history().open_count() == 0;
  }
  BusiestNode busiest_until_now() const {
    std::vector<BusyResources> servers = busy_since(since_, run_.scenario, run_.world);
    if (workers_) workers_->replace_estimates(servers, run_.world);
    return busiest_of(servers)[static_cast<std::size_t>(Which)];
  }

  UsageMark since_;
  std::optional<BusyWorkers> workers_;
  std::optional<BusiestNode> until_last_request_;
};

template <Resource Which>
ServiceMetric utilisation_metric(std::string_view name, std::string_view summary) {
  return {.info = {name, MetricUnit::share, summary},
          .rank = 110,
          .is_on_demand = true,
          .make = make_listening<Utilisation<Which>>};
}

const RegisterMetric cpu_utilisation(utilisation_metric<Resource::cpu>(
    "cpu_utilisation",
    "The share of the workload's time for which the busiest server's CPU was busy."));
const RegisterMetric nic_utilisation(utilisation_metric<Resource::nic>(
    "nic_utilisation",
    "The share of the workload's time for which the busiest server's NIC was busy."));
const RegisterMetric disk_utilisation(utilisation_metric<Resource::disk>(
    "disk_utilisation",
    "The share of the workload's time for which the busiest server's disk was busy. Under group "
    "commit, only the time for the bytes counts."));
const RegisterMetric workers_utilisation(utilisation_metric<Resource::workers>(
    "workers_utilisation",
    "The share of the workload's time for which the busiest server's workers were busy. A worker "
    "that waits for a call is busy."));

}  // namespace
}  // namespace ballast
