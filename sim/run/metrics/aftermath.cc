#include "sim/run/metrics/aftermath.h"

#include <algorithm>

#include "sim/measure/latency.h"

namespace ballast {
namespace {

bool has_metric_bounds(const Scenario& scenario) {
  return scenario.expect && !scenario.expect->bounds.empty();
}

// The number of events that the copy may take beyond as many as the run had. This limits only the
// cost: a note tells if the events did not suffice.
std::uint64_t extra_event_budget(const Scenario& scenario) {
  constexpr std::uint64_t without_bounds = 100'000;
  constexpr std::uint64_t with_bounds = 2'000'000;  // Built-in algorithms take about a second.
  return has_metric_bounds(scenario) && scenario.all_have(Ability::cheap_experiments)
             ? with_bounds
             : without_bounds;
}

Duration slowest_success(const ClientMetrics& tallies) {
  return tallies.all().requests().answered.max();
}

// Whether the requests that are still open can be ignored. They must make up at most 1 % of all
// requests, and none may have waited longer than the slowest success. In a closed loop, that must
// also be at most 1 % of the run, because the availability weighs them by time.
bool are_open_requests_negligible(const RunView& run) {
  const HistoryRecorder& history = run.observer.history();
  const Workload& workload = *run.scenario.workload;
  Duration longest_wait;
  history.for_each_open([&](const ClientOperation& op) {
    longest_wait = std::max(longest_wait, run.world.now() - op.invoked);
  });
  const Duration measured = run.world.now() - run.simulation.workload_start;
  return longest_wait <= slowest_success(run.observer.metrics()) &&
         !is_backlog(history.open_count(), history.invoked_count()) &&
         !(workload.is_closed_loop() && longest_wait > measured / 100);
}

}  // namespace

bool is_copy_worthwhile(const RunView& run) {
  if (run.status.is_stopped) return false;
  if (run.demands.judges_objectives && has_metric_bounds(run.scenario)) return true;
  if (run.simulation.driver) return false;  // A copy would have to repeat every command.
  if (run.observer.history().open_count() == 0 || !run.demands.follows_open_requests) return false;
  if (!run.scenario.all_have(Ability::cheap_experiments)) return !are_open_requests_negligible(run);
  const std::uint64_t bytes_of_world = run.world.bytes_held() + run.world.bytes_of_nodes();
  return (2 * bytes_of_world + run.observer.bytes_held()) >> 20 < run.scenario.budget.megabytes;
}

ClientMetrics estimate_open_requests(const RunView& run) {
  using enum RequestTally::Guess;
  const Time now = run.world.now();
  ClientMetrics tallies = run.observer.metrics();
  tallies.end_duration(now, run.simulation.workload_start, run.observer.faults_so_far());
  run.observer.history().for_each_open([&](const ClientOperation& op) {
    const bool is_late = now - op.invoked > slowest_success(tallies);
    tallies.give_up(op, now, !is_late ? succeeds : run.status.is_stopped ? is_overdue : fails);
  });
  return tallies;
}

Continuation::Continuation(const RunView& run)
    : run_(run),
      copy_(run.simulation),
      events_left_(run.world.counters().events + extra_event_budget(run.scenario)) {
  copy_.observer.metrics().end_duration(now(), copy_.workload_start,
                                        copy_.observer.faults_so_far());
  copy_.catch_ups.ignore_after(now());
  run.observer.history().for_each_open([&](const ClientOperation& op) {
    while (copy_.world.is_paused(op.client)) copy_.world.resume(op.client);
  });
}

// If the copy can go no further and the scenario has bounds, all requests that are still open count
// as failed, so that stopping early cannot meet a bound.
ClientMetrics Continuation::finish_open_requests() {
  using enum RequestTally::Guess;
  while (copy_.observer.metrics().has_awaited_requests() && step()) continue;
  ClientMetrics tallies = copy_.observer.metrics();
  copy_.observer.history().for_each_open([&](const ClientOperation& op) {
    const bool is_late = now() - op.invoked > slowest_success(tallies);
    if (tallies.awaits(op))
      tallies.give_up(op, now(), is_late || has_metric_bounds(run_.scenario) ? fails : succeeds);
  });
  return tallies;
}

// Returns false if nothing is left to happen, or the events are used up.
bool Continuation::step() {
  if (events_left_ == 0) return false;
  --events_left_;
  return copy_.step(Time::max()) != Simulation::Step::idle;
}

bool Continuation::step_towards(Duration bound) {
  if (step()) return true;
  const Time past_bound = saturating_add(saturating_add(run_.world.now(), bound), 1_ns);
  if (is_out_of_events() || now() >= past_bound) return false;
  copy_.world.advance(past_bound);
  return true;
}

}  // namespace ballast
