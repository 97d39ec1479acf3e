#include "sim/run/metrics.h"

#include <map>

#include "sim/check/lost_writes.h"
#include "sim/run/outage_causes.h"

namespace ballast {

namespace {

// Records how some open operations end.
class LateEnds final : public Observer {
 public:
  LateEnds(const HistoryRecorder& history, RunOutcome& outcome)
      : history_(history), outcome_(outcome) {}

  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::stated); }
  void see(const Occurrence& seen, const World&) override {
    if (const auto* returned = seen.fact->get_if<Returned>())
      end(returned->request, returned->outcome, seen.at);
  }
  void end(RequestId request, Completion how, Time at) {
    const auto found = open.find(request);
    if (found == open.end()) return;
    (how == Completion::ok ? outcome_.final_latencies : outcome_.final_failures)
        .record(history_.counted(how, at - found->second));
    open.erase(found);
  }

  std::map<RequestId, Time> open;  // with the time of the invocation

 private:
  const HistoryRecorder& history_;
  RunOutcome& outcome_;
};

const MetricInfo& service_metric(std::string_view name) {
  const auto found = std::ranges::find(service_metrics, name, &MetricInfo::name);
  SIM_ASSERT(found != std::end(service_metrics), "service_metrics lists each metric that is set");
  return *found;
}

std::vector<Outage> outages_of(const RunContext& run, std::span<const Failover> failovers) {
  const Time now = run.world.now();
  std::vector<Outage> outages = run.observer.metrics().waits().outages(
      now, run.observer.history().latencies(),
      std::vector<Period>(failovers.begin(), failovers.end()));
  if (outages.empty()) return outages;
  // The service may have come back after the last request.
  const auto is_later = [&](Time end) { return outages.back().to < end && end < now; };
  if (std::ranges::any_of(failovers, is_later, &Period::to) ||
      std::ranges::any_of(run.observer.checks().faults().periods(), is_later, &FaultPeriod::until))
    outages.back().is_final = false;
  return outages;
}

}  // namespace

MetricValues measure_service(const RunContext& run) {
  RunOutcome& outcome = run.outcome;
  const Time now = run.world.now();
  const Throughput work = outcome.throughput = run.observer.metrics().throughput(now);
  const std::vector<Failover> failovers = run.observer.failovers().until(now);
  const std::vector<Outage> outages = outages_of(run, failovers);
  MetricValues values;
  if (!outages.empty()) outcome.outage = std::ranges::max(outages, {}, &Period::length);
  if (run.observer.history().invoked() > 0) {
    Duration up{work.ok == 0 && !outages.empty() ? 0 : static_cast<std::int64_t>(work.ns)};
    for (const Outage& each : outages) up = std::max(up - each.length(), Duration{});
    values.set(service_metric("longest_outage"), outcome.outage.value_or(Outage{}).length());
    values.set(service_metric("availability"), up, work.ns);
  }
  for (const Failover& each : failovers) {
    if (each.is_complete) outcome.failovers.record(each.length());
    outcome.ends_in_failover |= !each.is_complete;
  }
  if (!failovers.empty())
    values.set(service_metric("failover_time"),
               std::ranges::max(failovers, {}, &Period::length).length());
  values.set(service_metric("messages_per_operation"), run.world.counters().sent, work.ok);
  if (run.options.recorder != nullptr) tell_outages(run, outages, failovers);
  note_idle_faults(run);
  return values;
}

void report_metrics(const RunContext& run, const MetricValues& of_service) {
  MetricValues& values = run.outcome.metrics =
      run.observer.measure(run.world.now(), run.world.last_event());
  for (const auto& [info, value] : of_service.all()) {
    if (values.find(info.name) == nullptr) values.set(info, value, scale_of(info.unit));
  }
  const HistoryRecorder& history = run.observer.history();
  if (!history.keeps() || values.find("lost_writes") != nullptr) return;
  const auto has = [&](Operation operation) {
    return run.observer.metrics().operations()[static_cast<std::size_t>(operation)].ok > 0;
  };
  // Only reads, or the checks of a replicated log, can tell that no write is lost. A violation
  // stops the run before they do.
  const bool was_watched =
      run.observer.decisions() > 0 || (has(Operation::read) && !has(Operation::add));
  const std::uint64_t lost = has(Operation::read) ? count_lost_writes(history.kept()) : 0;
  if (lost > 0 || (was_watched && run.observer.violations().empty()))
    values.set(service_metric("lost_writes"), lost);
}

RunMetrics metrics_of(const RunOutcome& outcome) {
  return {{outcome.latencies, outcome.failures, outcome.throughput}, outcome.metrics};
}

RunMetrics final_metrics_of(const RunOutcome& outcome) {
  return {{outcome.final_latencies, outcome.final_failures, outcome.throughput}, outcome.metrics};
}

bool meets(const RunOutcome& outcome, const Requirement& required) {
  const std::optional<std::uint64_t> got = final_metrics_of(outcome).value(required.metric);
  if (required.metric.name == "failover_time" && required.sign().starts_with('<')) {
    if (outcome.ends_in_failover) return false;
    if (!got) return !outcome.outage;
  }
  return got && required.is_met_by(*got);
}

void await_open_operations(World world, FaultInjector injector, const HistoryRecorder& history,
                           RunOutcome& outcome) {
  LateEnds late(history, outcome);
  history.for_each_open([&](const ClientOperation& op) { late.open[op.request] = op.invoked; });
  outcome.final_latencies = history.latencies();
  outcome.final_failures = history.failures(Time{});
  world.observe(&late);
  history.for_each_open([&](const ClientOperation& op) {
    while (world.is_paused(op.client)) world.resume(op.client);
  });
  for (std::uint64_t left = world.counters().events + 100'000; left > 0 && !late.open.empty();
       --left) {
    if (world.step(injector.next_at())) continue;
    if (injector.next_at() == Time::max()) break;
    world.advance(injector.next_at());
    injector.act(world);
  }
  while (!late.open.empty()) late.end(late.open.begin()->first, Completion::info, world.now());
}

void judge_bounds(const Scenario& scenario, RunOutcome& outcome) {
  if (!scenario.expect || scenario.expect->bounds.empty()) return;
  if (scenario.has_random_faults)
    return outcome.notes.push_back(std::string(bounds_need_own_faults));
  if (outcome.verdict == Verdict::violated && !outcome.as_expected) return;
  if (outcome.cut_short && outcome.verdict == Verdict::inconclusive)
    return outcome.notes.push_back("the bounds of expect are not judged: the run was cut short");
  const RunMetrics metrics = final_metrics_of(outcome);
  for (const Requirement& required : scenario.expect->bounds) {
    const std::optional<std::uint64_t> got = metrics.value(required.metric);
    if (meets(outcome, required)) continue;
    const std::optional<std::uint64_t> shown = metrics_of(outcome).value(required.metric);
    const bool is_late = outcome.open > 0 && shown && required.is_met_by(*shown);
    outcome.missed.push_back(formatted(
        "{} {}{}, but the scenario expects {}", required.metric.name,
        got ? "is " + metric_words(required.metric.unit, *got) : "has no value in this run",
        got && required.is_met_by(*got) ? " and the run ends without a leader"
        : is_late                       ? " with the requests that were open at the end"
                                        : "",
        bound_text(required)));
  }
}

}  // namespace ballast
