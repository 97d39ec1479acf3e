#include "sim/run/metrics/availability.h"

#include <algorithm>
#include <span>
#include <vector>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// People wait about this long before they take a service for down. A shorter outage in which
// nothing fails is latency, which only workload.latency_limit can make a matter of availability.
constexpr Duration min_stall = 1_s;

// Gives each request of a closed loop the time from its start to the next request of its session.
// So a client that is refused within a millisecond, and then pauses for 100 ms, is down for all of
// that time. The last request of a session reaches to the end of the workload, or until its client
// crashes. Nothing is observed while a client is frozen or the workload pauses for its final reads,
// so that time does not count. Nor do the reads that a client sends beside its sessions.
class SessionTimelines {
 public:
  explicit SessionTimelines(const RunView& run)
      : run_(run), first_client_(run.scenario.server_count() + 1) {
    const Workload& workload = *run.scenario.workload;
    const Closed& loop = std::get<Closed>(workload.arrivals);
    for (std::uint32_t i = 0; i < workload.clients; ++i)
      clients_.emplace_back().sessions.resize(loop.sessions_of(i, workload.clients));
    if (const std::optional<FinalReads>& reads = workload.final_reads)
      final_reads_ = {reads->at, reads->turn(run.scenario.workload_target().count)};
  }

  void record(const HistoryLine& line, AvailabilityTally& tally) {
    const ClientOperation& op = *line.operation;
    ClosedClient& client = clients_[op.client.value - first_client_];
    if (line.invocation && client.incarnation != run_.world.incarnation(op.client)) {
      end_timelines(op.client, tally);
      client.restart(run_.world.incarnation(op.client));
    }
    const std::uint32_t index = op.request.session - client.first_session;
    client.used_sessions = std::max<std::size_t>(client.used_sessions, index + 1);
    if (index >= client.sessions.size()) return;
    std::optional<EndedRequest>& last = client.sessions[index];
    if (line.invocation) {
      if (last) tally.add(last->is_good, observed_part({last->invoked, op.invoked}, op.client));
      last.reset();
    } else if (!line.is_abandoned) {
      last = {op.invoked, tally.is_good(op.succeeded(), op.returned - op.invoked)};
    }
  }

  // Adds the last request of each session that has none open.
  void end_all(AvailabilityTally& tally) const {
    for (std::uint32_t i = 0; i < clients_.size(); ++i) end_timelines({first_client_ + i}, tally);
  }

 private:
  struct EndedRequest {
    Time invoked;
    bool is_good = false;
  };
  struct ClosedClient {
    std::vector<std::optional<EndedRequest>> sessions;  // Each is empty while a request is open.
    std::uint32_t first_session = 0;
    std::size_t used_sessions = 0;
    Incarnation incarnation{1};

    // Each incarnation numbers its sessions on from those of the last; see SessionTable.
    void restart(Incarnation now) {
      const std::size_t silent_incarnations = now.value - incarnation.value - 1;
      first_session += static_cast<std::uint32_t>(std::max(used_sessions, sessions.size()) +
                                                  silent_incarnations * sessions.size());
      std::ranges::fill(sessions, std::nullopt);
      used_sessions = 0;
      incarnation = now;
    }
  };

  std::span<const FaultPeriod> faults() const { return run_.observer.checks().faults().periods(); }

  Duration observed_part(const Period& period, NodeId client) const {
    for (; faults_seen_ < faults().size(); ++faults_seen_) {
      const FaultPeriod& fault = faults()[faults_seen_];
      if (fault.target == FaultTarget::pause && fault.node.value >= first_client_)
        client_pauses_.push_back(faults_seen_);
    }
    Duration left = period.length() - std::max(period.overlap(final_reads_), Duration{});
    for (const std::size_t index : client_pauses_) {
      const FaultPeriod& pause = faults()[index];
      if (pause.node == client)
        left -= std::max(period.overlap({pause.from, pause.until}), Duration{});
    }
    return std::max(left, Duration{});
  }

  void end_timelines(NodeId client, AvailabilityTally& tally) const {
    const std::optional<Duration>& stop = run_.scenario.workload->stop;
    for (const std::optional<EndedRequest>& last :
         clients_[client.value - first_client_].sessions) {
      if (!last) continue;
      Time end = stop ? std::min(run_.world.now(), Time{} + *stop) : run_.world.now();
      for (const FaultPeriod& fault : faults()) {
        if (fault.node == client && fault.target == FaultTarget::crash &&
            fault.from > last->invoked)
          end = std::min(end, fault.from);
      }
      tally.add(last->is_good, observed_part({last->invoked, end}, client));
    }
  }

  const RunView run_;
  std::uint32_t first_client_;
  std::vector<ClosedClient> clients_;
  Period final_reads_;
  // These cache which of the first so many faults are pauses of a client.
  mutable std::size_t faults_seen_ = 0;
  mutable std::vector<std::size_t> client_pauses_;
};

// Returns nothing if the run without faults ends early.
std::optional<Duration> longest_outage_without_faults(const RunView& original) {
  Scenario calm = original.scenario;
  calm.faults.clear();
  calm.statistics.reset();
  calm.until = original.world.now() - Time{};
  const ServiceReport service = run(calm, original.demands.for_measuring()).service;
  if (service.measured_until < original.world.now() || !service.longest_outage) return std::nullopt;
  return service.longest_outage->downtime();
}

class Availability final : public RunMetric, public OperationListener {
 public:
  Availability(const RunView& run, const Metric&)
      : clients_(run.observer.metrics()), ended_(empty_availability(run.scenario)) {
    if (ended_.weighs_by_time) timelines_.emplace(run);
  }

  void on_operation(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    const Outage* outage = clients_.just_ended(OutageOf::all_requests);
    if (outage != nullptr && outage->downtime() >= min_stall) stalls_.push_back(outage->downtime());
    if (timelines_) {
      timelines_->record(line, ended_);
    } else if (!line.invocation && !line.is_abandoned) {
      ended_.add(ended_.is_good(op.succeeded(), op.returned - op.invoked), {});
    }
  }

  MetricValue value(const MeasuredRun& run) const override {
    AvailabilityTally tally = ended_;
    if (timelines_) timelines_->end_all(tally);
    tally.good += run.aftermath.open_requests.availability.good;
    tally.all += run.aftermath.open_requests.availability.all;
    const std::optional<std::uint64_t> share = tally.value();
    return share ? MetricValue::exact(*share) : no_requests();
  }

  // Without a latency limit, a request that waits through a frozen service is good. A bound must
  // not be met by that default alone. So it is left undecided if the faults have stalled the
  // service for a greater share of the run than the bound allows. A rerun without the faults tells
  // a stall from the usual wait for the answer of a slow service.
  MetricValue follow(const MeasuredRun& run, Continuation&,
                     const Requirement& bound) const override {
    const MetricValue share = value(run);
    const bool has_floor =
        bound.sign().starts_with('>') || bound.bound == availability_metric.calm_value;
    if (bound.status_for(share) != BoundStatus::met || !has_floor ||
        run.scenario.workload->latency_limit || run.injector.history().empty())
      return share;
    const auto is_allowed = [&](Duration stalled) {
      const Wide whole = clients_.throughput(run.world.now()).ns;
      const Wide up = whole - std::min(whole, static_cast<Wide>(stalled.ns));
      return whole == 0 ||
             bound.is_met_by(static_cast<std::uint64_t>(up * scale_of(MetricUnit::share) / whole));
    };
    if (is_allowed(time_in_stalls(run, min_stall))) return share;
    const Duration usual = longest_outage_without_faults(run).value_or(Duration{});
    const Duration stalled = time_in_stalls(run, std::max(min_stall, usual * 2));
    if (is_allowed(stalled)) return share;
    return MetricValue{}.because(
        "waiting_counts_as_available",
        formatted("the service stalled for {}, but the requests that waited count as good",
                  rounded(stalled)),
        "say in workload.latency_limit how long a good request may take");
  }

 private:
  Duration time_in_stalls(const RunView& run, Duration at_least) const {
    const Duration last = clients_.outages().ongoing(run.world.now()).value_or(Outage{}).downtime();
    Duration sum = last >= at_least ? last : Duration{};
    for (const Duration each : stalls_) sum += each >= at_least ? each : Duration{};
    return sum;
  }

  const ClientMetrics& clients_;
  AvailabilityTally ended_;
  std::optional<SessionTimelines> timelines_;
  std::vector<Duration> stalls_;  // Holds the downtimes of at least min_stall.
};

const RegisterMetric<Availability> registered_availability({.info = availability_metric,
                                                            .rank = 40});

}  // namespace

AvailabilityTally empty_availability(const Scenario& scenario) {
  const std::optional<Workload>& workload = scenario.workload;
  if (!workload) return {};
  return {workload->latency_limit.value_or(Duration::max()), workload->is_closed_loop()};
}

}  // namespace ballast
