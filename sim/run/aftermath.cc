#include "sim/run/aftermath.h"

#include <algorithm>
#include <map>

#include "sim/run/faults.h"

namespace ballast {
namespace {

// The events that the copy may take beyond as many as the run had. A bound is worth about a second.
std::uint64_t spare_events(const Scenario& scenario) {
  const bool has_bounds = scenario.expect && !scenario.expect->bounds.empty();
  return has_bounds && !scenario.has_programs() ? 2'000'000 : 100'000;
}

// Follows the outage that is under way, and ignores later ones.
class LastOutage {
 public:
  LastOutage(const OutageTracker& tracker, Time now) : tracker_(tracker) {
    if (!tracker.ongoing(now)) ended_.emplace();
  }

  void record(RequestEvent event, Time at) {
    if (ended_) return;
    if (const Outage* ended = tracker_.record(event, at)) ended_ = *ended;
  }
  Outage until(Time now) const { return ended_ ? *ended_ : *tracker_.ongoing(now); }

 private:
  OutageTracker tracker_;
  std::optional<Outage> ended_;
};

// A copy of the run that goes on without checks.
class Continuation final : public Observer {
 public:
  Continuation(const RunContext& run, const Service& service)
      : run_(run),
        service_(service),
        end_(run.world.now()),
        world_(run.world),
        injector_(run.injector),
        leader_feed_(run.observer.feed_for(injector_.leaders())),
        outage_(run.observer.metrics().outages(), end_),
        write_outage_(run.observer.metrics().write_outages(), end_),
        events_left_(world_.counters().events + spare_events(run.scenario)) {
    const HistoryRecorder& history = run.observer.history();
    const AvailabilityTally& tally = run.observer.metrics().availability();
    found_.latencies = history.latencies();
    found_.failures = history.failures(Time{});
    found_.open_requests = {tally.latency_limit, tally.think_time};
    history.for_each_open([&](const ClientOperation& op) {
      awaited_[op.request] = op.invoked;
      open_[op.request] = op.operation;
    });
    world_.observe(this);
    history.for_each_open([&](const ClientOperation& op) {
      while (world_.is_paused(op.client)) world_.resume(op.client);
    });
  }

  Aftermath follow() {
    while (!awaited_.empty() && step()) continue;
    while (!awaited_.empty()) end_request(awaited_.begin()->first, RequestEvent::failed);
    found_.outage_has_failures = outage_.until(world_.now()).failures > 0;
    if (run_.scenario.expect) {
      for (const Requirement& each : run_.scenario.expect->bounds) follow_period(each);
    }
    if (events_left_ == 0) {
      run_.outcome.notes.push_back(formatted(
          "what was under way at the end of the run still was at {}, and counts as never ending; a "
          "longer duration can tell",
          to_brief_text(world_.now())));
    }
    return std::move(found_);
  }

  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::stated) | fault_occurrences;
  }
  void see(const Occurrence& seen, const World&) override {
    if (seen.what == OccurrenceKind::stated) return hear(seen);
    leader_feed_.reach_may_have_changed();
    if (seen.what != OccurrenceKind::crashed) return;
    injector_.crashed(seen.node, seen.at);
    for (auto each = open_.begin(); each != open_.end();) {
      const RequestId request = (each++)->first;
      if (request.client == seen.node) end_request(request, RequestEvent::abandoned);
    }
  }

 private:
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

  void hear(const Occurrence& seen) {
    if (run_.observer.group_of(seen.node) < run_.scenario.groups.size()) {
      injector_.leaders().hear(
          {seen.fact, seen.event, seen.cause, seen.at, seen.node, seen.incarnation});
      if (seen.fact->is<Elected>()) leader_feed_.elected(seen.node, world_);
    } else if (const auto* invoked = seen.fact->get_if<Invoked>()) {
      open_[invoked->request] = invoked->operation;
      record(invoked->operation, RequestEvent::began);
    } else if (const auto* returned = seen.fact->get_if<Returned>()) {
      end_request(returned->request, returned->outcome == Completion::ok ? RequestEvent::succeeded
                                                                         : RequestEvent::failed);
    }
  }

  void record(Operation operation, RequestEvent event) {
    outage_.record(event, world_.now());
    if (is_write(operation)) write_outage_.record(event, world_.now());
  }

  void end_request(RequestId request, RequestEvent how) {
    if (const auto open = open_.extract(request)) record(open.mapped(), how);
    const auto awaited = awaited_.extract(request);
    if (!awaited) return;
    const Time invoked = awaited.mapped();
    const Duration waited = world_.now() - invoked;
    if (how == RequestEvent::succeeded) {
      found_.latencies.record(waited);
    } else {
      found_.failures.record(run_.observer.history().counted(Completion::info, waited));
    }
    if (how != RequestEvent::abandoned)
      found_.open_requests.add(how == RequestEvent::succeeded, waited, end_ - invoked);
  }

  void follow_period(const Requirement& required) {
    std::optional<FinalPeriod> period = period_of(required.metric.name);
    if (!period) return;
    const Duration bound{static_cast<std::int64_t>(required.bound)};
    while (!period->has_ended && period->length <= bound && step())
      period = period_of(required.metric.name);
    found_.periods.push_back(*period);
  }

  std::optional<FinalPeriod> period_of(std::string_view metric) const {
    if (metric == "longest_outage") return period_of_outage("longest_outage", outage_);
    if (metric == "write_outage") return period_of_outage("write_outage", write_outage_);
    if (metric != "failover_time") return std::nullopt;
    FinalPeriod period{"failover_time"};
    for (const Failover& each : injector_.roles().leaders().failovers(world_.now())) {
      if (each.from > end_ || !service_.has_node(each.lost)) continue;
      period.length = std::max(period.length, each.length());
      period.has_ended &= each.is_complete;
    }
    return period;
  }

  // An outage is also over if nobody waits, and nobody has failed or will ask again.
  FinalPeriod period_of_outage(std::string_view metric, const LastOutage& last) const {
    const Outage outage = last.until(world_.now());
    const bool has_ended =
        !outage.is_final || (open_.empty() && (outage.failures == 0 ||
                                               run_.scenario.workload->may_be_over(world_.now())));
    return {metric, outage.downtime(), has_ended};
  }

  const RunContext& run_;
  const Service& service_;
  Time end_;  // The end of the duration.
  World world_;
  FaultInjector injector_;
  LeaderFeed leader_feed_;
  LastOutage outage_;
  LastOutage write_outage_;
  std::uint64_t events_left_;
  std::map<RequestId, Operation> open_;
  std::map<RequestId, Time>
      awaited_;  // Those of the duration, with the times of their invocations.
  Aftermath found_;
};

}  // namespace

Aftermath follow_aftermath(const RunContext& run, const Service& service) {
  return Continuation(run, service).follow();
}

}  // namespace ballast
