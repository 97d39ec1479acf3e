#include "sim/run/metrics/aftermath.h"

#include <algorithm>
#include <map>

#include "sim/measure/latency.h"
#include "sim/run/faults.h"
#include "sim/run/metrics/metrics.h"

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
Aftermath without_open_requests(const RunContext& run) {
  const AvailabilityTally& tally = run.observer.metrics().availability();
  Aftermath aftermath;
  aftermath.latencies = run.observer.history().latencies();
  aftermath.failure_latencies = run.observer.history().failure_latencies();
  aftermath.open_requests = {tally.latency_limit, tally.think_time};
  return aftermath;
}

// Whether the run meets the limit if its workload never stops. Both runs are the same up to
// workload.stop, so this tells a last request that was lost by chance from a service that is down.
// A script or a recording cannot go on, and so gives false.
bool is_met_under_endless_load(const RunContext& original, const Requirement& limit) {
  Scenario endless = original.scenario;
  endless.workload->stop.reset();
  if (endless.workload->is_finite()) return false;
  endless.expect->bounds = {limit};
  RunDemands demands = original.demands;
  demands.checks = false;
  const RunOutcome outcome = run(endless, demands, {.reseed = original.options.reseed});
  return outcome.measured_until >= original.world.now() && !outcome.are_open_failures_estimated &&
         meets(outcome, limit);
}

std::string why_outage_is_unjudged(const Scenario& scenario, std::string_view metric) {
  if (scenario.length() < scenario.duration) {
    return formatted("{} cannot be judged: the run was cut short at {}, during an outage", metric,
                     scenario.length());
  }
  return formatted(
      "{} cannot be judged: the last requests failed, and no later one shows whether the service "
      "came back; let the workload go on for longer",
      metric);
}

// Follows the outage that is under way, and ignores later ones.
class OngoingOutageTracker {
 public:
  OngoingOutageTracker(const OutageTracker& tracker, const LatestRequest& latest, Time now)
      : tracker_(tracker), latest_request_(latest) {
    if (!tracker.ongoing(now)) ended_outage_.emplace();
  }

  // `began` is the start of the request that the event belongs to.
  void record(RequestEvent event, Time began, Time at) {
    if (ended_outage_) return;
    if (event != RequestEvent::began) latest_request_.add(began, event == RequestEvent::succeeded);
    if (const Outage* ended = tracker_.record(event, at)) ended_outage_ = *ended;
  }
  Outage as_of(Time now) const { return ended_outage_ ? *ended_outage_ : *tracker_.ongoing(now); }
  bool has_latest_request_failed() const { return latest_request_.has_failed(); }

 private:
  OutageTracker tracker_;
  LatestRequest latest_request_;
  std::optional<Outage> ended_outage_;
};

// Simulates a copy of the run past its end, without checks, to see how the open requests end.
class Continuation final : public Observer {
 public:
  Continuation(const RunContext& run, const Service& service)
      : run_(run),
        service_(service),
        end_of_duration_(run.world.now()),
        world_(run.world),
        injector_(run.injector),
        leader_feed_(run.observer.leader_feed_for(injector_.leaders())),
        outage_(run.observer.metrics().outages(), run.observer.metrics().latest_request(),
                end_of_duration_),
        write_outage_(run.observer.metrics().write_outages(), run.observer.metrics().latest_write(),
                      end_of_duration_),
        events_left_(world_.counters().events + extra_event_budget(run.scenario)),
        aftermath_(without_open_requests(run)) {
    const HistoryRecorder& history = run.observer.history();
    history.for_each_open([&](const ClientOperation& op) {
      awaited_requests_[op.request] = op.invoked;
      open_requests_[op.request] = {op.operation, op.invoked};
    });
    if (has_bound_on("catch_up_time", run.scenario)) catch_ups_ = run.observer.catch_ups();
    for (CatchUpTracker& each : catch_ups_) each.ignore_after(end_of_duration_);
    world_.observe(this);
    history.for_each_open([&](const ClientOperation& op) {
      while (world_.is_paused(op.client)) world_.resume(op.client);
    });
  }

  Aftermath simulate() {
    while (!awaited_requests_.empty() && step()) continue;
    if (!awaited_requests_.empty()) give_up_on_requests();
    aftermath_.outage_has_failures = outage_.as_of(world_.now()).failures > 0;
    if (run_.scenario.expect) {
      for (const Requirement& each : run_.scenario.expect->bounds) follow_ongoing_period(each);
    }
    if (events_left_ == 0) {
      run_.outcome.notes.push_back(
          {"unfinished_at_end",
           formatted("what was under way at the end of the run still was at {}, and {}",
                     to_brief_text(world_.now()),
                     has_metric_bounds(run_.scenario)
                         ? "counts as never ending"
                         : "the true latencies may be higher than those shown")});
    }
    return std::move(aftermath_);
  }

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | fault_occurrences;
  }
  void see(const Occurrence& seen, const World&) override {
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

 private:
  struct OpenRequest {
    Operation operation;
    Time began;
  };

  // Returns false if nothing is left to happen, or the events are used up.
  bool step() {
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

  // Accounts for the requests that are still open when the simulation can go no further. If the
  // scenario has bounds on its metrics, all count as failed, so that stopping early cannot meet a
  // bound. Otherwise only those fail that have waited longer than the slowest success.
  void give_up_on_requests() {
    aftermath_.is_estimated = true;
    while (!awaited_requests_.empty()) {
      const auto [request, invoked] = *awaited_requests_.begin();
      const Duration waited = world_.now() - invoked;
      if (has_metric_bounds(run_.scenario) || waited > aftermath_.latencies.max()) {
        end_request(request, RequestEvent::failed);
        continue;
      }
      if (waited > aftermath_.open_requests.latency_limit)
        aftermath_.open_requests.add(false, waited, end_of_duration_ - invoked);
      awaited_requests_.erase(request);
    }
  }

  void follow_catch_ups(const Occurrence& seen) {
    CatchUpTracker& tracker = catch_ups_[run_.observer.group_of(seen.node)];
    if (seen.what == OccurrenceKind::stated) tracker.hear(seen.node, *seen.fact, seen.at);
    if (seen.what == OccurrenceKind::crashed) tracker.set_running(seen.node, false, seen.at);
  }

  void on_fact(const Occurrence& seen) {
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

  void record(const OpenRequest& request, RequestEvent event) {
    outage_.record(event, request.began, world_.now());
    if (is_write(request.operation)) write_outage_.record(event, request.began, world_.now());
  }

  void end_request(RequestId request, RequestEvent how) {
    if (const auto open = open_requests_.extract(request)) record(open.mapped(), how);
    const auto awaited = awaited_requests_.extract(request);
    if (!awaited) return;
    const Time invoked = awaited.mapped();
    const Duration waited = world_.now() - invoked;
    if (how == RequestEvent::succeeded) {
      aftermath_.latencies.record(waited);
    } else {
      aftermath_.failure_latencies.record(
          run_.observer.history().charged_latency(Completion::info, waited));
      aftermath_.clients_of_open_failures.insert(request.client);
    }
    if (how != RequestEvent::abandoned)
      aftermath_.open_requests.add(how == RequestEvent::succeeded, waited,
                                   end_of_duration_ - invoked);
  }

  void follow_ongoing_period(const Requirement& required) {
    std::optional<OngoingPeriod> period = ongoing_period_for(required.metric.name);
    if (!period) return;
    const Duration bound{static_cast<std::int64_t>(required.bound)};
    while (!period->has_ended && period->length <= bound && step())
      period = ongoing_period_for(required.metric.name);
    aftermath_.ongoing_periods.push_back(*period);
    if (!period->outlasts_workload || period->length > bound || !required.is_limit()) return;
    // Other seeds cannot make up for this run, because its service may never have come back.
    if (!is_met_under_endless_load(run_, required))
      run_.outcome.reasons.push_back(
          Note("outage_outlasts_workload", why_outage_is_unjudged(run_.scenario, period->metric))
              .with("metric", period->metric));
  }

  std::optional<OngoingPeriod> ongoing_period_for(std::string_view metric) const {
    if (metric == "longest_outage") return period_of_outage("longest_outage", outage_);
    if (metric == "write_outage") return period_of_outage("write_outage", write_outage_);
    if (metric == "catch_up_time") return period_of_catch_up();
    if (metric != "failover_time") return std::nullopt;
    OngoingPeriod period{"failover_time"};
    for (const Failover& each : injector_.roles().leaders().failovers(world_.now())) {
      if (each.from > end_of_duration_ || !service_.has_node(each.old_leader)) continue;
      period.length = std::max(period.length, each.length());
      period.has_ended &= each.is_complete;
    }
    return period;
  }

  OngoingPeriod period_of_catch_up() const {
    OngoingPeriod period{"catch_up_time"};
    for (std::size_t group = 0; group < run_.scenario.groups.size(); ++group) {
      if (!service_.has_group(group)) continue;
      const CatchUpTracker& tracker = catch_ups_[group];
      period.length = std::max(period.length, tracker.longest(world_.now()).value_or(Duration{}));
      period.has_ended &= tracker.lags().empty();
      period.is_known &= !tracker.is_in_doubt(world_.now());
    }
    return period;
  }

  // Returns the length of the outage so far, and whether it has ended. A success ends it. It also
  // ends when no request is open, provided that none has failed or the workload may be over.
  OngoingPeriod period_of_outage(std::string_view metric, const OngoingOutageTracker& last) const {
    const Outage outage = last.as_of(world_.now());
    const bool is_ongoing_but_idle = outage.is_final && open_requests_.empty();
    const bool ends_with_workload = is_ongoing_but_idle && outage.failures > 0 &&
                                    run_.scenario.workload->may_be_over(world_.now());
    const bool has_ended =
        !outage.is_final || ends_with_workload || (is_ongoing_but_idle && outage.failures == 0);
    // If the request that began last has succeeded, the service was alive after all the failed ones
    // were sent. An answer that merely arrived last may have been in flight when the service died.
    const bool outlasts_workload = ends_with_workload && last.has_latest_request_failed();
    return {metric, outage.downtime(), has_ended, outlasts_workload};
  }

  const RunContext& run_;
  const Service& service_;
  Time end_of_duration_;
  World world_;
  FaultInjector injector_;
  LeaderFeed leader_feed_;
  OngoingOutageTracker outage_;
  OngoingOutageTracker write_outage_;
  std::vector<CatchUpTracker> catch_ups_;  // This is empty unless catch_up_time has a bound.
  std::uint64_t events_left_;
  std::map<RequestId, OpenRequest> open_requests_;
  // Maps each unfinished request that began by `end_of_duration_` to the time at which it began.
  std::map<RequestId, Time> awaited_requests_;
  Aftermath aftermath_;
};

// Estimates the results of the open requests without simulating further. One counts as failed once
// it has waited longer than the slowest success. It lowers the availability from then on, or from
// the latency limit if that is shorter. Younger requests do not count.
Aftermath estimate_aftermath(const RunContext& run, bool was_stopped) {
  const HistoryRecorder& history = run.observer.history();
  const Duration slowest_success = history.latencies().max();
  const Time now = run.world.now();
  Aftermath estimate = without_open_requests(run);
  estimate.is_estimated = true;
  history.for_each_open([&](const ClientOperation& op) {
    const Duration waited = now - op.invoked;
    if (waited > std::min(estimate.open_requests.latency_limit, slowest_success))
      estimate.open_requests.add(false, waited, waited);
    // A request that a violation or a budget cut short does not count as failed.
    if (waited > slowest_success && !was_stopped) {
      estimate.failure_latencies.record(history.charged_latency(Completion::info, waited));
      estimate.clients_of_open_failures.insert(op.client);
    }
  });
  if (const std::optional<Outage> last = run.observer.metrics().outages().ongoing(now))
    estimate.outage_has_failures = last->failures > 0 || last->downtime() > slowest_success;
  return estimate;
}

// Whether the requests that are still open can be ignored. They must make up at most 1 % of all
// requests, by number and by weight in the availability, and none may have waited longer than the
// slowest success.
bool are_open_requests_negligible(const RunContext& run) {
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

// Whether to simulate a copy of the run past its end, to see how the open requests end. Copying
// doubles the memory of the simulation, and an external program must repeat all its steps for it.
bool is_copy_worthwhile(const RunContext& run) {
  if (run.demands.judges_objectives && has_metric_bounds(run.scenario)) return true;
  if (run.observer.history().open_count() == 0 || !run.demands.follows_open_requests) return false;
  if (!run.scenario.all_have(Ability::cheap_experiments)) return !are_open_requests_negligible(run);
  const std::uint64_t bytes_of_world = run.world.bytes_held() + run.world.bytes_of_nodes();
  return (2 * bytes_of_world + run.observer.bytes_held()) >> 20 < run.scenario.budget.megabytes;
}

}  // namespace

Aftermath find_aftermath(const RunContext& run, const Service& service, bool was_stopped) {
  if (was_stopped || !is_copy_worthwhile(run)) return estimate_aftermath(run, was_stopped);
  return Continuation(run, service).simulate();
}

}  // namespace ballast
