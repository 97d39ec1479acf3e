#include "sim/run/metrics/aftermath.h"

#include <algorithm>

#include "sim/measure/latency.h"
#include "sim/run/faults.h"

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
  const AvailabilityTally& tally = run.observer.metrics().availability();
  Aftermath aftermath;
  aftermath.latencies = run.observer.history().latencies();
  aftermath.failure_latencies = run.observer.history().failure_latencies();
  aftermath.open_requests.availability = {tally.latency_limit, tally.think_time};
  return aftermath;
}

void add_open_failure(const RunView& run, NodeId client, Duration waited, Aftermath& aftermath) {
  aftermath.failure_latencies.record(
      run.observer.history().charged_latency(Completion::info, waited));
  aftermath.open_requests.failing_clients.insert(client);
  ++aftermath.open_requests.failures;
}

// Whether the service counts as down at the end. The last request of a lossy service may have
// failed by chance. So the ongoing outage must be the longest one, or too long a streak for bad
// luck. REQUIRES an ongoing outage.
bool is_down_at_end(const RunView& run) {
  const HistoryRecorder& history = run.observer.history();
  const OutageTracker& outages = run.observer.metrics().outages();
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
// requests, by number and by weight in the availability, and none may have waited longer than the
// slowest success.
bool are_open_requests_negligible(const RunView& run) {
  const HistoryRecorder& history = run.observer.history();
  const AvailabilityTally& ended = run.observer.metrics().availability();
  AvailabilityTally open{ended.latency_limit, ended.think_time};
  Duration longest_wait;
  history.for_each_open([&](const ClientOperation& op) {
    const Duration waited = run.world.now() - op.invoked;
    open.add(false, waited, waited);
    longest_wait = std::max(longest_wait, waited);
  });
  return longest_wait <= history.latencies().max() &&
         !is_backlog(history.open_count(), history.invoked_count()) &&
         !is_backlog(open.all, open.all + ended.all);
}

}  // namespace

bool is_copy_worthwhile(const RunView& run) {
  if (run.status.is_stopped) return false;
  if (run.demands.judges_objectives && has_metric_bounds(run.scenario)) return true;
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
      availability.add(false, waited, waited);
    // A request that a violation or a budget cut short does not count as failed.
    if (waited > slowest_success && !run.status.is_stopped)
      add_open_failure(run, op.client, waited, estimate);
  });
  if (const std::optional<Outage> last = run.observer.metrics().outages().ongoing(now))
    estimate.ends_in_outage =
        (last->failures > 0 || last->downtime() > slowest_success) && is_down_at_end(run);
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
      world_(run.world),
      injector_(run.injector),
      leader_feed_(run.observer.leader_feed_for(injector_.leaders())),
      outage_(run.observer.metrics(), OutageOf::all_requests, now()),
      write_outage_(run.observer.metrics(), OutageOf::writes, now()),
      events_left_(world_.counters().events + extra_event_budget(run.scenario)),
      aftermath_(without_open_requests(run)) {
  const HistoryRecorder& history = run.observer.history();
  history.for_each_open([&](const ClientOperation& op) {
    awaited_requests_[op.request] = op.invoked;
    open_requests_[op.request] = {op.operation, op.invoked};
  });
  if (has_metric_bounds(run.scenario)) catch_ups_ = run.observer.catch_ups();
  for (CatchUpTracker& each : catch_ups_) each.ignore_after(now());
  world_.observe(this);
  history.for_each_open([&](const ClientOperation& op) {
    while (world_.is_paused(op.client)) world_.resume(op.client);
  });
}

Aftermath Continuation::finish_open_requests() {
  while (!awaited_requests_.empty() && step()) continue;
  if (!awaited_requests_.empty()) give_up_on_requests();
  aftermath_.ends_in_outage = outage_.as_of(now()).failures > 0 && is_down_at_end(run_);
  return std::move(aftermath_);
}

bool Continuation::step() {
  if (events_left_ == 0) return false;
  --events_left_;
  if (!world_.step(injector_.next_at())) {
    if (injector_.next_at() == Time::max()) return false;
    world_.advance(injector_.next_at());
    injector_.act(world_);
  }
  leader_feed_.update(world_);
  return true;
}

FinalOutage Continuation::final_outage(OutageOf which) const {
  const FollowedOutage& last = which == OutageOf::writes ? write_outage_ : outage_;
  const Outage outage = last.as_of(now());
  const bool is_ongoing_but_idle = outage.is_final && open_requests_.empty();
  const bool ends_with_workload =
      is_ongoing_but_idle && outage.failures > 0 && run_.scenario.workload->may_be_over(now());
  const bool has_ended =
      !outage.is_final || ends_with_workload || (is_ongoing_but_idle && outage.failures == 0);
  // If the request that began last has succeeded, the service was alive after all the failed ones
  // were sent. An answer that merely arrived last may have been in flight when the service died.
  return {outage.downtime(), has_ended, ends_with_workload && last.latest_request().has_failed()};
}

OccurrenceMask Continuation::wants() const {
  return mask_of(OccurrenceKind::stated) | fault_occurrences;
}

void Continuation::see(const Occurrence& seen, const World&) {
  if (!catch_ups_.empty()) follow_catch_ups(seen);
  if (seen.what == OccurrenceKind::stated) return on_fact(seen);
  leader_feed_.invalidate_reachability();
  if (seen.what != OccurrenceKind::crashed) return;
  injector_.crashed(seen.node, seen.at);
  for (auto each = open_requests_.begin(); each != open_requests_.end();) {
    const RequestId request = (each++)->first;
    if (request.client == seen.node) end_request(request, RequestEvent::abandoned);
  }
}

void Continuation::follow_catch_ups(const Occurrence& seen) {
  CatchUpTracker& tracker = catch_ups_[run_.observer.group_of(seen.node)];
  if (seen.what == OccurrenceKind::stated) tracker.hear(seen.node, *seen.fact, seen.at);
  if (seen.what == OccurrenceKind::crashed) tracker.set_running(seen.node, false, seen.at);
}

void Continuation::on_fact(const Occurrence& seen) {
  if (run_.observer.group_of(seen.node) < run_.scenario.groups.size()) {
    injector_.leaders().hear(
        {seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation});
    if (seen.fact->is<Elected>()) leader_feed_.elected(seen.node, world_);
  } else if (const auto* invoked = seen.fact->get_if<Invoked>()) {
    const OpenRequest request{invoked->operation, world_.now()};
    open_requests_[invoked->request] = request;
    record(request, RequestEvent::began);
  } else if (const auto* returned = seen.fact->get_if<Returned>()) {
    end_request(returned->request, returned->outcome == Completion::ok ? RequestEvent::succeeded
                                                                       : RequestEvent::failed);
  }
}

void Continuation::record(const OpenRequest& request, RequestEvent event) {
  outage_.record(event, request.began, world_.now());
  if (is_write(request.operation)) write_outage_.record(event, request.began, world_.now());
}

void Continuation::end_request(RequestId request, RequestEvent how) {
  if (const auto open = open_requests_.extract(request)) record(open.mapped(), how);
  const auto awaited = awaited_requests_.extract(request);
  if (!awaited) return;
  const Time invoked = awaited.mapped();
  const Duration waited = now() - invoked;
  if (how == RequestEvent::succeeded) {
    aftermath_.latencies.record(waited);
  } else {
    add_open_failure(run_, request.client, waited, aftermath_);
  }
  if (how != RequestEvent::abandoned)
    aftermath_.open_requests.availability.add(how == RequestEvent::succeeded, waited,
                                              run_.world.now() - invoked);
}

// Accounts for the requests that are still open when the simulation can go no further. If the
// scenario has bounds on its metrics, all count as failed, so that stopping early cannot meet a
// bound. Otherwise only those fail that have waited longer than the slowest success.
void Continuation::give_up_on_requests() {
  aftermath_.open_requests.are_estimated = true;
  AvailabilityTally& availability = aftermath_.open_requests.availability;
  while (!awaited_requests_.empty()) {
    const auto [request, invoked] = *awaited_requests_.begin();
    const Duration waited = now() - invoked;
    if (has_metric_bounds(run_.scenario) || waited > aftermath_.latencies.max()) {
      end_request(request, RequestEvent::failed);
      continue;
    }
    if (waited > availability.latency_limit)
      availability.add(false, waited, run_.world.now() - invoked);
    awaited_requests_.erase(request);
  }
}

}  // namespace ballast
