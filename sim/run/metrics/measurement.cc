#include "sim/run/metrics/measurement.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// Returns the size of a group whose leader the faults have missed by chance, while they hit other
// members. Returns 0 if there is none, if there was a failover, or if a fault aims by leadership.
std::uint32_t spared_leader_group_size(const RunView& run, const Service& service) {
  if (!service.failovers().empty() || run.injector.asks_for_leader()) return 0;
  for (const NodeId leader : run.observer.leaders().in_office()) {
    if (!service.has_node(leader)) continue;
    const NodeSet members = run.observer.voters()[run.observer.group_of(leader)].members();
    const auto hits_only_followers = [&](const FaultPeriod& fault) {
      if (fault.node) return fault.node != leader && members.contains(fault.node);
      return fault.name == "cut" && fault.links.intersects({members, members});
    };
    const std::span<const FaultPeriod> faults = run.observer.checks().faults().periods();
    if (std::ranges::any_of(faults, hits_only_followers) &&
        std::ranges::count(faults, leader, &FaultPeriod::node) == 0)
      return members.size();
  }
  return 0;
}

ServiceReport service_report_of(const MeasuredRun& run) {
  ServiceReport report;
  report.measured_until = run.world.now();
  if (run.scenario.has_template()) return report;
  const RequestTally& all = run.requests.measured();
  report.open_requests = all.open_requests();
  report.failures = failure_rows(all.failures(), run.scenario);
  report.longest_outage = all.longest_outage();
  report.ends_in_outage = all.is_down();
  report.phases = run.requests.phases();
  for (const Failover& each : run.service.failovers()) {
    if (each.is_complete) report.failovers.record(each.length());
    report.ends_in_failover |= !each.is_complete;
  }
  return report;
}

}  // namespace

Measurement::Measurement(const RunView& run, const HealingReport& healing)
    : run_(run), healing_(healing) {
  const Scenario& scenario = run.scenario;
  const Recorder* recorder = run.options.recorder;
  if (scenario.statistics) statistics_.emplace(*scenario.statistics);
  if (scenario.workload &&
      ((recorder != nullptr && recorder->wants_tiers() && has_tiers(scenario)) ||
       needs_for_metrics(scenario, MetricNeeds::tiers)))
    tier_meter_.emplace(scenario);
  // A command is no request. It may take the whole run, or succeed although the service was down.
  if (scenario.has_template()) return;
  for (const ServiceMetric& each : service_metrics()) {
    const auto add = [&](const Metric& metric) {
      metrics_.push_back({metric, each, each.make != nullptr ? each.make(run, metric) : nullptr});
    };
    const bool is_usual = each.is_measured_unasked(scenario);
    if (is_usual) add(metric_from(each.info));
    for (const Metric& asked : asked_instances_of(each, scenario)) {
      if (!is_usual || !asked.selection().empty()) add(asked);
    }
  }
}

std::vector<RunListener*> Measurement::listeners() {
  std::vector<RunListener*> all;
  if (tier_meter_) all.push_back(&*tier_meter_);
  if (statistics_) all.push_back(this);
  for (const Active& each : metrics_) {
    if (each.listener) all.push_back(each.listener.get());
  }
  return all;
}

void Measurement::line(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    statistics_->began(op.invoked, run_.observer.history().open_count() - 1);
  } else {
    statistics_->ended(op.number, op.succeeded(), op.returned - op.invoked);
  }
}

std::span<const Requirement> Measurement::bounds() const {
  if (!run_.demands.judges_objectives || !run_.scenario.expect) return {};
  return run_.scenario.expect->bounds;
}

const ServiceMetric* Measurement::description_for(const Requirement& bound) const {
  for (const Active& each : metrics_) {
    if (each.metric.name == bound.metric.name) return &each.description;
  }
  return nullptr;
}

Report Measurement::end_duration() {
  service_.emplace(run_);
  values_ = {};
  is_cut_short_ = run_.status.is_cut_short || run_.scenario.length() < run_.scenario.duration;
  followed_.assign(bounds().size(), std::nullopt);
  std::optional<Continuation> copy;
  if (is_copy_worthwhile(run_)) copy.emplace(run_);
  requests_ = copy ? copy->finish_open_requests() : estimate_open_requests(run_);
  service_report_ = service_report_of(measured_run());
  if (tier_meter_) service_report_.tiers = tier_meter_->reports(run_.world);
  service_report_.asking_ns = requests_->all().requests().throughput.ns;
  spared_leader_group_size_ = spared_leader_group_size(run_, *service_);
  // The clients of a run that was cut short send no more, so its copy would stretch an outage.
  Report report = copy && !is_cut_short_ ? follow_bounds(*copy) : Report{};
  report.add(measure(/*later_phases=*/false));
  return report;
}

Report Measurement::follow_bounds(Continuation& copy) {
  for (std::size_t i = 0; i < bounds().size(); ++i) {
    const ServiceMetric* description = description_for(bounds()[i]);
    if (description != nullptr && description->follow != nullptr)
      followed_[i] = description->follow(measured_run(), copy, bounds()[i]);
  }
  Report report;
  if (!copy.is_out_of_events()) return report;
  report.notes.push_back(
      {"unfinished_at_end",
       formatted("what was under way at the end of the run still was at {}, and {}",
                 to_brief_text(copy.now()),
                 bounds().empty() ? "the true latencies may be higher than those shown"
                                  : "a request that was still open counts as failed")});
  return report;
}

Report Measurement::measure(bool later_phases) {
  Report report;
  const MeasuredRun run = measured_run();
  for (const auto& [metric, description, listener] : metrics_) {
    if (description.covers_later_phases != later_phases) continue;
    values_.set(metric.name, listener ? listener->value(run) : description.value(run, metric));
    if (const auto waits = listener ? listener->waits(run) : std::nullopt)
      tier_waits_.push_back(*waits);
    if (description.is_of_leaders)
      report.add(report_hidden_leaders(run, run.service, description.info));
  }
  return report;
}

Report Measurement::end_run(MetricValues of_meters) {
  Report report = measure(/*later_phases=*/true);
  for (std::size_t i = 0; i < bounds().size(); ++i) {
    if (of_meters.has(bounds()[i].metric.name)) followed_[i].reset();
  }
  report.metrics = std::move(of_meters);
  for (const auto& [name, value] : values_.all()) {
    if (!report.metrics.has(name)) report.metrics.set(name, value);
  }
  return report;
}

RunMetrics Measurement::run_metrics(MetricValues values) const {
  RunMetrics metrics{{}, std::move(values), spared_leader_group_size_};
  if (run_.scenario.has_template()) return metrics;
  metrics.requests = requests_->measured().requests();
  metrics.tier_waits = tier_waits_;
  for (const Metric& each : run_.scenario.asked_metrics) {
    if (each.is_pooled() && !each.selection().empty())
      metrics.selected[each.selection()] = requests_->of(each).requests();
  }
  return metrics;
}

std::vector<MetricValue> Measurement::values_of_bounds(const RunMetrics& metrics) const {
  std::vector<MetricValue> values;
  for (std::size_t i = 0; i < bounds().size(); ++i) {
    MetricValue value = followed_[i] ? *followed_[i] : metrics.value(bounds()[i].metric);
    const ServiceMetric* description = description_for(bounds()[i]);
    if (is_cut_short_ && description != nullptr && description->only_grows && value.is_exact())
      value = MetricValue::at_least(value.value).because("cut_short", "the run was cut short");
    values.push_back(std::move(value));
  }
  return values;
}

}  // namespace ballast
