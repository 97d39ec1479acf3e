#include "sim/run/metrics/aftermath.h"

#include <algorithm>

#include "sim/measure/latency.h"
#include "sim/run/metrics/availability.h"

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

// Returns the latencies of the requests that have ended. The caller adds the open requests.
Aftermath without_open_requests(const RunView& run) {
  Aftermath aftermath;
  aftermath.latencies = run.observer.history().latencies();
  aftermath.failure_latencies = run.observer.history().failure_latencies();
  aftermath.failures = run.observer.history().failures();
  aftermath.open_requests.availability = empty_availability(run.scenario);
  return aftermath;
}

RequestFailure unfinished(const ClientOperation& op) {
  return {FailureCause::of(FailureReason::unfinished), op.client};
}

void add_open_failure(const RunView& run, NodeId client, Duration waited,
                      const RequestFailure& failure, Aftermath& aftermath) {
  ++aftermath.failures[failure];
  aftermath.failure_latencies.record(
      run.observer.history().charged_latency(Completion::info, waited));
  aftermath.open_requests.failing_clients.insert(client);
  ++aftermath.open_requests.failures;
}

// Whether the service counts as down at the end. The last request of a lossy service may have
// failed by chance. So the ongoing outage must be the longest one, or too long a streak for bad
// luck. REQUIRES an ongoing outage.
bool is_down_at_end(const RunView& run, OutageOf which) {
  const HistoryRecorder& history = run.observer.history();
  const OutageTracker& outages = run.observer.metrics().outages(which);
  const Time now = run.world.now();
  SIM_ASSERT(outages.ongoing(now).has_value(), "an outage is under way at the end");
  const Outage last = *outages.ongoing(now);
  if (run.scenario.workload->may_be_over(now) && last.to < now)
    return false;  // The workload has ended, so the service may have recovered unnoticed.
  const std::uint64_t invoked = history.invoked_count();
  return outages.longest(now)->is_final ||
         is_streak_significant(last.requests, invoked - history.ended_count(Completion::ok),
                               invoked, invoked);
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
  const Duration measured = run.world.now() - Time{} - workload.start;
  return longest_wait <= history.latencies().max() &&
         !is_backlog(history.open_count(), history.invoked_count()) &&
         !(workload.is_closed_loop() && longest_wait > measured / 100);
}

}  // namespace

bool is_copy_worthwhile(const RunView& run) {
  if (run.status.is_stopped) return false;
  if (run.demands.judges_objectives && has_metric_bounds(run.scenario)) return true;
  if (run.driver != nullptr) return false;  // A copy would have to repeat every command.
  if (run.observer.history().open_count() == 0 || !run.demands.follows_open_requests) return false;
  if (!run.scenario.all_have(Ability::cheap_experiments)) return !are_open_requests_negligible(run);
  const std::uint64_t bytes_of_world = run.world.bytes_held() + run.world.bytes_of_nodes();
  return (2 * bytes_of_world + run.observer.bytes_held()) >> 20 < run.scenario.budget.megabytes;
}

Aftermath estimate_aftermath(const RunView& run) {
  const HistoryRecorder& history = run.observer.history();
  const Duration slowest_success = history.latencies().max();
  const Time now = run.world.now();
  Aftermath estimate = without_open_requests(run);
  estimate.open_requests.are_estimated = true;
  AvailabilityTally& availability = estimate.open_requests.availability;
  history.for_each_open([&](const ClientOperation& op) {
    const Duration waited = now - op.invoked;
    if (waited > std::min(availability.latency_limit, slowest_success))
      availability.add(false, waited);
    // A request that a violation or a budget cut short does not count as failed.
    if (waited > slowest_success && !run.status.is_stopped)
      add_open_failure(run, op.client, waited, unfinished(op), estimate);
  });
  const auto at_end = [&](OutageOf which) {
    const ClientMetrics& clients = run.observer.metrics();
    const std::optional<Outage> last = clients.outages(which).ongoing(now);
    const bool has_failures = last && (last->failures > 0 || last->downtime() > slowest_success);
    return ServiceAtEnd{has_failures && is_down_at_end(run, which), clients.latest_request(which)};
  };
  estimate.all_requests = at_end(OutageOf::all_requests);
  estimate.writes = at_end(OutageOf::writes);
  return estimate;
}

Continuation::FollowedOutage::FollowedOutage(const ClientMetrics& clients, OutageOf which, Time now)
    : tracker_(clients.outages(which)), latest_request_(clients.latest_request(which)) {
  if (!tracker_.ongoing(now)) ended_outage_.emplace();
}

void Continuation::FollowedOutage::record(RequestEvent event, Time began, Time at) {
  if (ended_outage_) return;
  if (event != RequestEvent::began) latest_request_.add(began, event == RequestEvent::succeeded);
  if (const Outage* ended = tracker_.record(event, at)) ended_outage_ = *ended;
}

Continuation::Continuation(const RunView& run)
    : run_(run),
      copy_(run.world, run.injector, run.observer, run.driver),
      outage_(run.observer.metrics(), OutageOf::all_requests, now()),
      write_outage_(run.observer.metrics(), OutageOf::writes, now()),
      events_left_(run.world.counters().events + extra_event_budget(run.scenario)),
      awaited_requests_(run.observer.history().open_count()),
      aftermath_(without_open_requests(run)) {
  copy_.observer.listen(*this);
  copy_.observer.ignore_catch_ups_after(now());
  run.observer.history().for_each_open([&](const ClientOperation& op) {
    while (copy_.world.is_paused(op.client)) copy_.world.resume(op.client);
  });
}

Aftermath Continuation::finish_open_requests() {
  while (awaited_requests_ > 0 && step()) continue;
  if (awaited_requests_ > 0) give_up_on_requests();
  const auto at_end = [&](OutageOf which) {
    const FinalOutage last = final_outage(which);
    return ServiceAtEnd{last.outage.failures > 0 && is_down_at_end(run_, which),
                        (which == OutageOf::writes ? write_outage_ : outage_).latest_request()};
  };
  aftermath_.all_requests = at_end(OutageOf::all_requests);
  aftermath_.writes = at_end(OutageOf::writes);
  return std::move(aftermath_);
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

FinalOutage Continuation::final_outage(OutageOf which) const {
  const FollowedOutage& last = which == OutageOf::writes ? write_outage_ : outage_;
  const Outage outage = last.as_of(now());
  const bool is_ongoing_but_idle = outage.is_final && copy_.observer.history().open_count() == 0;
  const bool ends_with_workload =
      is_ongoing_but_idle && outage.failures > 0 && run_.scenario.workload->may_be_over(now());
  const bool has_ended =
      !outage.is_final || ends_with_workload || (is_ongoing_but_idle && outage.failures == 0);
  // If the request that began last has succeeded, the service was alive after all the failed ones
  // were sent. An answer that merely arrived last may have been in flight when the service died.
  return {outage, has_ended, ends_with_workload && last.latest_request().has_failed()};
}

bool Continuation::was_open(const ClientOperation& op) const {
  return op.number < run_.observer.history().invoked_count();
}

void Continuation::on_operation(const HistoryLine& line) {
  record(*line.operation, line.what(), line.failure);
}

void Continuation::record(const ClientOperation& op, RequestEvent event,
                          const RequestFailure& failure) {
  outage_.record(event, op.invoked, now());
  if (is_write(op.operation)) write_outage_.record(event, op.invoked, now());
  if (!was_open(op)) return;
  --awaited_requests_;
  const Duration waited = now() - op.invoked;
  if (event == RequestEvent::succeeded) {
    aftermath_.latencies.record(waited);
  } else {
    add_open_failure(run_, op.client, waited, failure, aftermath_);
  }
  if (event == RequestEvent::abandoned) return;
  AvailabilityTally& availability = aftermath_.open_requests.availability;
  availability.add(availability.is_good(event == RequestEvent::succeeded, waited),
                   run_.world.now() - op.invoked);
}

// Accounts for the requests that are still open when the simulation can go no further. If the
// scenario has bounds on its metrics, all count as failed, so that stopping early cannot meet a
// bound. Otherwise only those fail that have waited longer than the slowest success.
void Continuation::give_up_on_requests() {
  aftermath_.open_requests.are_estimated = true;
  AvailabilityTally& availability = aftermath_.open_requests.availability;
  copy_.observer.history().for_each_open([&](const ClientOperation& op) {
    if (!was_open(op)) return;
    const Duration waited = now() - op.invoked;
    if (has_metric_bounds(run_.scenario) || waited > aftermath_.latencies.max()) {
      record(op, RequestEvent::failed, unfinished(op));
    } else if (waited > availability.latency_limit) {
      availability.add(false, run_.world.now() - op.invoked);
    }
  });
}

}  // namespace ballast
