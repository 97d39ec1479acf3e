// The metrics longest_outage and write_outage; see sim/measure/outages.h for what an outage is.
#include "sim/run/metrics/outage.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast {
namespace {

std::optional<Duration> longest_downtime(const MeasuredRun& run, const RequestTally& requests) {
  return requests.outages_within_duration().longest(run.world.now()).transform(&Outage::downtime);
}

MetricValue outlasting_workload(Duration length) {
  return MetricValue::at_least(length).because(
      "outage_outlasts_workload",
      "the last requests failed, and no later one shows whether the service came back",
      "let the workload go on to the end of the run");
}

MetricValue unfinished_outage(Duration length) {
  return MetricValue::at_least(length).because("outage_unfinished", "the run ends in an outage");
}

class LongestOutage : public RunMetric {
 public:
  LongestOutage(const RunView&, const Metric& metric) : metric_(metric) {}

  MetricValue value(const MeasuredRun& run) const override {
    return longest_outage(run, tally_in(run.requests));
  }
  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    return longest_outage(run, tally_in(copy.simulation().observer.metrics()), copy,
                          bound.as_duration());
  }
  bool only_grows() const override { return true; }

 private:
  virtual const RequestTally& tally_in(const ClientMetrics& all) const { return all.of(metric_); }

  Metric metric_;
};

class WriteOutage final : public LongestOutage {
  using LongestOutage::LongestOutage;
  const RequestTally& tally_in(const ClientMetrics& all) const override { return all.writes(); }
};

const RegisterMetric<LongestOutage> longest_outage_metric(
    {.info = {.name = "longest_outage",
              .unit = MetricUnit::duration,
              .summary = "The longest downtime: a period in which requests waited or failed, and "
                         "none succeeded. A pause of all clients after its last failure, or after "
                         "the crash of a client, does not count.",
              .shown = MetricShown::after_trouble,
              .is_guardrail = true},
     .rank = 10,
     .tags = MetricTags::all_but_outcome});

const RegisterMetric<WriteOutage> write_outage_metric(
    {.info = {.name = "write_outage",
              .unit = MetricUnit::duration,
              .summary = "The same as longest_outage, for the operations that change data.",
              .shown = MetricShown::on_request},
     .rank = 20});

}  // namespace

MetricValue longest_outage(const MeasuredRun& run, const RequestTally& requests) {
  if (const std::optional<Duration> length = longest_downtime(run, requests))
    return requests.is_down() ? unfinished_outage(*length) : MetricValue::exact(*length);
  if (!requests.selection().has_only_writes) return no_requests();
  return MetricValue{}.because("no_writes", "no operation changed data",
                               "add writes to workload.operations");
}

MetricValue longest_outage(const MeasuredRun& run, const RequestTally& requests, Continuation& copy,
                           Duration bound) {
  const std::optional<Duration> within_run = longest_downtime(run, requests);
  if (!within_run) return longest_outage(run, requests);
  const auto last = [&] {
    return requests.final_outage(copy.now(), run.scenario.workload->may_be_over(copy.now()));
  };
  while (!last().has_ended && last().outage.downtime() <= bound && copy.step_towards(bound))
    continue;
  const Duration length = std::max(*within_run, last().outage.downtime());
  if (!last().has_ended) return unfinished_outage(length);
  return last().outlasts_workload ? outlasting_workload(length) : MetricValue::exact(length);
}

}  // namespace ballast
