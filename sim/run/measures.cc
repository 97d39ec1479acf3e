#include "sim/run/measures.h"

#include <map>

#include "sim/measure/latency.h"
#include "sim/run/figures.h"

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

Figures measures_with(const RunOutcome& outcome, const LatencyFigures& latency) {
  Figures all = outcome.figures;
  if (latency.requests == 0) return all;
  // A meter may use one of these names, and then keeps it.
  const auto add = [&](const MetricInfo& measure, Wide total, Wide divisor = 1) {
    if (all.find(measure.name) == nullptr) all.set(measure, total, divisor);
  };
  // The share rounds up, so that one failure among millions still breaks "failed<=0".
  constexpr Wide one = scale_of(MetricUnit::share);
  add(failed_measure, (latency.failed * one + latency.requests - 1) / latency.requests, one);
  add(mean_measure, static_cast<Wide>(latency.mean.ns));
  add(p50_measure, static_cast<Wide>(latency.p50.ns));
  add(p99_measure, static_cast<Wide>(latency.p99.ns));
  add(throughput_measure, outcome.throughput.milli(), 1000);
  return all;
}

}  // namespace

Figures measures_of(const RunOutcome& outcome) {
  return measures_with(outcome, latency_figures(outcome.latencies, outcome.failures));
}

Figures final_measures_of(const RunOutcome& outcome) {
  return measures_with(outcome, latency_figures(outcome.final_latencies, outcome.final_failures));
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
  const Figures measures = final_measures_of(outcome);
  const Figures shown = measures_of(outcome);
  for (const Requirement& required : scenario.expect->bounds) {
    const Figure* got = measures.find(required.measure.name);
    if (got != nullptr && required.is_met_by(got->value)) continue;
    const Figure* before = shown.find(required.measure.name);
    const bool is_late = before != nullptr && required.is_met_by(before->value);
    outcome.missed.push_back(std::string(required.measure.name) +
                             (got == nullptr ? " has no value in this run"
                                             : " is " + figure_words(got->info.unit, got->value)) +
                             (is_late ? " with the requests that were open at the end" : "") +
                             ", but the scenario expects " + bound_text(required));
  }
}

}  // namespace ballast
