// The metrics longest_outage and write_outage; see sim/measure/outages.h for what an outage is.
#include <algorithm>

#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// Whether the run meets the limit if its workload never stops. Both runs are the same up to
// workload.stop, so this tells a last request that was lost by chance from a service that is down.
// A script or a recording cannot go on, and so gives false.
bool is_met_under_endless_load(const RunView& original, const Requirement& limit) {
  Scenario endless = original.scenario;
  endless.workload->stop.reset();
  if (endless.workload->is_finite()) return false;
  endless.expect->bounds = {limit};
  RunDemands demands = original.demands;
  demands.checks = false;
  const RunOutcome outcome = run(endless, demands, {.reseed = original.options.reseed});
  return outcome.service.measured_until >= original.world.now() &&
         !outcome.service.open_requests.are_estimated &&
         limit.status_for(outcome.expectation.values.front()) == BoundStatus::met;
}

MetricValue outlasting_workload(const Scenario& scenario, Duration length) {
  if (scenario.length() < scenario.duration) {
    return MetricValue::at_least(length).because(
        "outage_outlasts_workload",
        formatted("the run was cut short at {}, during an outage", scenario.length()));
  }
  return MetricValue::at_least(length).because(
      "outage_outlasts_workload",
      "the last requests failed, and no later one shows whether the service came back",
      "let the workload go on for longer");
}

MetricValue unfinished_outage(Duration length) {
  return MetricValue::at_least(length).because("outage_unfinished", "the run ends in an outage");
}

template <OutageOf Which>
class LongestOutage final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    const std::optional<Outage> outage = longest(run);
    if (!outage && Which == OutageOf::all_requests) return no_requests();
    if (!outage)
      return MetricValue{}.because("no_writes", "no operation changed data",
                                   "add writes to workload.operations");
    return run.aftermath.of(Which).is_down ? unfinished_outage(outage->downtime())
                                           : finished(*outage, outage->downtime());
  }

  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    const std::optional<Outage> outage = longest(run);
    if (!outage) return value(run);
    const auto last = [&] { return copy.final_outage(Which); };
    while (!last().has_ended && last().outage.downtime() <= bound.as_duration() &&
           copy.step_towards(bound.as_duration()))
      continue;
    const Duration length = std::max(outage->downtime(), last().outage.downtime());
    if (!last().has_ended) return unfinished_outage(length);
    const bool may_decide = length <= bound.as_duration() && bound.is_limit();
    if (last().outlasts_workload && may_decide && !is_met_under_endless_load(run, bound))
      return outlasting_workload(run.scenario, length);
    return finished(*outage, length);
  }

 private:
  static std::optional<Outage> longest(const MeasuredRun& run) {
    return run.observer.metrics().outages(Which).longest(run.world.now());
  }

  static MetricValue finished(const Outage& longest, Duration length) {
    MetricValue value = MetricValue::exact(length);
    if (Which == OutageOf::all_requests && longest.is_first && longest.downtime() == length)
      value.why = "before the first answer (see workload.start)";
    return value;
  }
};

const RegisterMetric<LongestOutage<OutageOf::all_requests>> longest_outage_metric(
    {.info = {.name = "longest_outage",
              .unit = MetricUnit::duration,
              .summary = "The longest downtime: a period in which requests waited or failed, and "
                         "none succeeded. A pause of all clients after its last failure, or after "
                         "the crash of a client, does not count.",
              .shown = MetricShown::after_trouble,
              .is_guardrail = true},
     .rank = 10});

const RegisterMetric<LongestOutage<OutageOf::writes>> write_outage_metric(
    {.info = {.name = "write_outage",
              .unit = MetricUnit::duration,
              .summary = "The same as longest_outage, for the operations that change data.",
              .shown = MetricShown::on_request},
     .rank = 20});

}  // namespace
}  // namespace ballast
