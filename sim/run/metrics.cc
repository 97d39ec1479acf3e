#include "sim/run/metrics.h"

#include <map>
#include <set>

#include "sim/check/lost_writes.h"
#include "sim/run/outage_findings.h"

namespace ballast {

namespace {

// Records how some open operations end.
class LateEnds final : public Observer {
 public:
  LateEnds(const HistoryRecorder& history, AvailabilityTally& availability, RunOutcome& outcome)
      : history_(history), availability_(availability), outcome_(outcome) {}

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | mask_of(OccurrenceKind::crashed);
  }
  void see(const Occurrence& seen, const World&) override {
    if (seen.what == OccurrenceKind::crashed) {
      crashed_.insert(seen.node);
    } else if (const auto* returned = seen.fact->get_if<Returned>()) {
      end(returned->request, returned->outcome, seen.at);
    }
  }
  void end(RequestId request, Completion how, Time at) {
    const auto found = open.find(request);
    if (found == open.end()) return;
    (how == Completion::ok ? outcome_.final_latencies : outcome_.final_failures)
        .record(history_.counted(how, at - found->second));
    if (!crashed_.contains(request.client))
      availability_.add(how == Completion::ok, at - found->second);
    open.erase(found);
  }

  std::map<RequestId, Time> open;  // with the time of the invocation

 private:
  const HistoryRecorder& history_;
  AvailabilityTally& availability_;
  RunOutcome& outcome_;
  std::set<NodeId> crashed_;
};

const MetricInfo& service_metric(std::string_view name) {
  const auto found = std::ranges::find(service_metrics, name, &MetricInfo::name);
  SIM_ASSERT(found != std::end(service_metrics), "service_metrics lists each metric that is set");
  return *found;
}

// An open request is bad once it has waited longer than the limit, or than any success took.
// Younger ones do not count.
std::optional<std::uint64_t> availability_of(const RunContext& run) {
  const HistoryRecorder& history = run.observer.history();
  AvailabilityTally tally = run.observer.metrics().availability();
  history.for_each_open([&](const ClientOperation& op) {
    const Duration waited = run.world.now() - op.invoked;
    if (waited > std::min(tally.latency_limit, history.latencies().max())) tally.add(false, waited);
  });
  return tally.value();
}

// Nearly every run ends while a request waits, and the last request of a lossy service may just
// have failed. The service is down only if that outage has failures, and is either its longest one
// or more than bad luck.
bool is_down_at_end(const OutageTracker& outages, const RunContext& run) {
  const HistoryRecorder& history = run.observer.history();
  const Time now = run.world.now();
  const std::optional<Outage> last = outages.ongoing(now);
  if (!last || !has_failures(*last, history)) return false;
  if (run.scenario.workload->is_finite() && last->to < now) return false;  // Nobody asks any more.
  const std::uint64_t asked = history.invoked();
  return outages.longest(now)->is_final ||
         is_streak_significant(last->requests, asked - history.ended(Completion::ok), asked, asked);
}

void measure_requests(const RunContext& run, MetricValues& values) {
  RunOutcome& outcome = run.outcome;
  const ClientMetrics& clients = run.observer.metrics();
  outcome.outage = clients.outages().longest(run.world.now());
  outcome.ends_in_outage = is_down_at_end(clients.outages(), run);
  outcome.ends_in_write_outage = is_down_at_end(clients.write_outages(), run);
  if (outcome.outage) values.set(service_metric("longest_outage"), outcome.outage->downtime());
  if (const auto of_writes = clients.write_outages().longest(run.world.now()))
    values.set(service_metric("write_outage"), of_writes->downtime());
  outcome.final_availability = availability_of(run);
  if (const auto share = outcome.final_availability)
    values.set(service_metric("availability"), *share, scale_of(MetricUnit::share));
}

void measure_leaders(const RunContext& run, const Service& service, MetricValues& values) {
  for (const Failover& each : service.failovers()) {
    if (each.is_complete) run.outcome.failovers.record(each.length());
    run.outcome.ends_in_failover |= !each.is_complete;
  }
  if (!service.failovers().empty()) {
    values.set(service_metric("failover_time"),
               std::ranges::max(service.failovers(), {}, &Period::length).length());
  }
  std::uint64_t elections = 0;
  for (const Tenure& each : run.observer.leaders().tenures()) {
    elections += service.has_node(each.node);
    run.outcome.has_serving_leader |= service.gets_requests(each.node);
  }
  values.set(service_metric("elections"), elections);
}

// Says why the run's value of the metric is only a lower bound; empty if it is exact.
std::string_view why_unfinished(const RunOutcome& outcome, std::string_view metric) {
  if (metric == "failover_time" && outcome.ends_in_failover) return "the run ends without a leader";
  const bool is_down = (metric == "longest_outage" && outcome.ends_in_outage) ||
                       (metric == "write_outage" && outcome.ends_in_write_outage);
  return is_down ? "the run ends in an outage" : "";
}

std::string missed_bound(const RunOutcome& outcome, const Requirement& required) {
  const Metric& metric = required.metric;
  const std::optional<std::uint64_t> got = final_metrics_of(outcome).value(metric);
  const std::optional<std::uint64_t> shown = metrics_of(outcome).value(metric);
  std::string value = got ? "is " + metric_words(metric.unit, *got) : "has no value in this run";
  if (const std::string_view why = why_unfinished(outcome, metric.name); !why.empty()) {
    value += formatted(" and {}", why);
  } else if (got && outcome.open > 0 && got != shown) {
    value += " with the requests that were open at the end";
  } else if (metric.name == "longest_outage" && got && outcome.outage->is_first) {
    value += " before the first answer (see workload.start)";
  }
  return formatted("{} {}, but the scenario expects {}", metric.name, value, bound_text(required));
}

}  // namespace

MetricValues measure_service(const RunContext& run) {
  RunOutcome& outcome = run.outcome;
  outcome.measured_until = run.world.now();
  outcome.throughput = run.observer.metrics().throughput(run.world.now());
  const Service service(run);
  MetricValues values;
  measure_requests(run, values);
  measure_leaders(run, service, values);
  std::uint64_t messages = 0;
  for (NodeId node{1}; node.value <= run.world.node_count(); node = node.next()) {
    if (service.has_node(node)) messages += run.world.sent(node);
  }
  values.set(service_metric("messages_per_operation"), messages, outcome.throughput.ok);
  if (run.options.recorder != nullptr) observe_outages(run, service);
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
  if (!history.keeps()) return;
  const auto has = [&](Operation operation) {
    return run.observer.metrics().operations()[static_cast<std::size_t>(operation)].ok > 0;
  };
  // Only reads, or the checks of a replicated log, can tell that no write is lost. A violation
  // stops the run before they do.
  const bool was_watched = (run.scenario.check.linearizable && run.observer.decisions() > 0) ||
                           (has(Operation::read) && !has(Operation::add));
  const std::uint64_t lost = has(Operation::read) ? count_lost_writes(history.kept()) : 0;
  if (lost > 0 || (was_watched && run.observer.violations().empty()))
    values.set(service_metric("lost_writes"), lost);
}

RunMetrics metrics_of(const RunOutcome& outcome) {
  return {{outcome.latencies, outcome.failures, outcome.throughput}, outcome.metrics};
}

RunMetrics final_metrics_of(const RunOutcome& outcome) {
  RunMetrics metrics{{outcome.final_latencies, outcome.final_failures, outcome.throughput}, {}};
  for (const auto& [info, value] : outcome.metrics.all()) {
    const bool is_availability = info.name == "availability";
    metrics.others.set(info, is_availability ? outcome.final_availability.value_or(value) : value,
                       scale_of(info.unit));
  }
  return metrics;
}

bool meets(const RunOutcome& outcome, const Requirement& required) {
  const std::optional<std::uint64_t> got = final_metrics_of(outcome).value(required.metric);
  const std::string& name = required.metric.name;
  if (!required.sign().starts_with('>') && !why_unfinished(outcome, name).empty()) return false;
  if (name == "failover_time" && !got && required.sign().starts_with('<'))
    return outcome.has_serving_leader && !outcome.ends_in_outage;
  return got && required.is_met_by(*got);
}

void await_open_operations(World world, FaultInjector injector, const HistoryRecorder& history,
                           AvailabilityTally availability, RunOutcome& outcome) {
  LateEnds late(history, availability, outcome);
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
  outcome.final_availability = availability.value();
}

void judge_bounds(const Scenario& scenario, RunOutcome& outcome) {
  if (!scenario.expect || scenario.expect->bounds.empty()) return;
  if (scenario.has_random_faults)
    return outcome.notes.push_back(std::string(bounds_need_own_faults));
  if (outcome.verdict == Verdict::violated && !outcome.as_expected) return;
  if (outcome.cut_short && outcome.verdict == Verdict::inconclusive)
    return outcome.notes.push_back("the bounds of expect are not judged: the run was cut short");
  for (const Requirement& required : scenario.expect->bounds) {
    if (!meets(outcome, required)) outcome.missed.push_back(missed_bound(outcome, required));
  }
}

}  // namespace ballast
