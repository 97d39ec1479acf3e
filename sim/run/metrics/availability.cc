#include "sim/run/metrics/availability.h"

#include <algorithm>
#include <span>
#include <vector>

#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// Tests all but the time. REQUIRES the end of a request.
bool counts_in(const RequestSelection& selection, const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  return !line.is_abandoned && selection.has_tags(op.operation, op.client) &&
         selection.has_outcome(line.failure, op.is_degraded);
}

// Gives each request of a closed loop the time from its start to the next request of its session.
// So a client that is refused within a millisecond, and then pauses for 100 ms, is down for all of
// that time. The last request of a session reaches to the end of the workload, or until its client
// crashes. Nothing is observed while a client is frozen or the workload pauses for its final reads,
// so that time does not count. Nor do the time outside the selected span, and the reads that a
// client sends beside its sessions.
class SessionTimelines {
 public:
  SessionTimelines(const RunView& run, const RequestSelection& selection)
      : run_(run), selection_(selection), first_client_(run.scenario.server_count() + 1) {
    const Workload& workload = *run.scenario.workload;
    const Closed& loop = std::get<Closed>(workload.arrivals);
    for (std::uint32_t i = 0; i < workload.clients; ++i)
      clients_.emplace_back().sessions.resize(loop.sessions_of(i, workload.clients));
    if (const std::optional<FinalReads> reads = run.scenario.final_reads())
      final_reads_ = {*reads->at, reads->turn(reads->turns)};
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
    } else if (counts_in(selection_, line)) {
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

  Duration observed_part(const Period& whole, NodeId client) const {
    const Period period{std::max(whole.from, selection_.span.from),
                        std::min(whole.to, selection_.span.to)};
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
  const RequestSelection& selection_;
  std::uint32_t first_client_;
  std::vector<ClosedClient> clients_;
  Period final_reads_;
  // These cache which of the first so many faults are pauses of a client.
  mutable std::size_t faults_seen_ = 0;
  mutable std::vector<std::size_t> client_pauses_;
};

class Availability final : public ListeningMetric {
 public:
  Availability(const RunView& run, const Metric& metric) : ListeningMetric(run, metric) {
    if (ended_.weighs_by_time && run.scenario.workload->latency_limit)
      timelines_.emplace(run, selection_);
  }

  bool wants_lines() const override {
    return run_.scenario.workload && run_.scenario.workload->latency_limit;
  }
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (timelines_) {
      timelines_->record(line, ended_);
    } else if (!line.invocation && counts_in(selection_, line) && selection_.has_time(op.invoked)) {
      ended_.add(ended_.is_good(op.succeeded(), op.returned - op.invoked), {});
    }
  }

  MetricValue value(const MeasuredRun& run) const override {
    if (run.scenario.workload && !run.scenario.workload->latency_limit)
      return MetricValue{}.because("no_latency_limit", "no time says when a request is too slow",
                                   "set workload.latency_limit");
    AvailabilityTally tally = ended_;
    if (timelines_) timelines_->end_all(tally);
    const AvailabilityTally& open = run.requests.of(metric_).open_requests().availability;
    tally.good += open.good;
    tally.all += open.all;
    const std::optional<std::uint64_t> share = tally.value();
    return share ? MetricValue::exact(*share) : no_requests(metric_);
  }

 private:
  AvailabilityTally ended_ = empty_availability(run_.scenario);
  std::optional<SessionTimelines> timelines_;
};

const RegisterMetric registered_availability({.info = availability_metric,
                                              .rank = 40,
                                              .needs = MetricNeeds::latency_limit,
                                              .tags = MetricTags::all,
                                              .make = make_listening<Availability>});

}  // namespace

AvailabilityTally empty_availability(const Scenario& scenario) {
  const std::optional<Workload>& workload = scenario.workload;
  if (!workload) return {};
  return {workload->latency_limit.value_or(Duration::max()), workload->is_closed_loop()};
}

}  // namespace ballast
