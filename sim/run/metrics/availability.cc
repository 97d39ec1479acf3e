#include "sim/run/metrics/availability.h"

#include <algorithm>
#include <array>
#include <bit>
#include <vector>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// Gives each request of a closed loop the time from its start to the next request of its session.
// So a client that is refused within a millisecond, and then pauses for 100 ms, is down for all of
// that time. The last request of a session reaches to the end of the workload, or until its client
// crashes.
class SessionTimelines {
 public:
  explicit SessionTimelines(const RunView& run)
      : run_(run), first_client_(run.scenario.server_count() + 1) {
    const Workload& workload = *run.scenario.workload;
    for (std::uint32_t i = 0; i < workload.clients; ++i)
      clients_.emplace_back().sessions.resize(
          std::get<Closed>(workload.arrivals).sessions_of(i, workload.clients));
  }

  void record(const HistoryLine& line, AvailabilityTally& tally) {
    const ClientOperation& op = *line.operation;
    ClosedClient& client = clients_[op.client.value - first_client_];
    if (line.invocation && client.incarnation != run_.world.incarnation(op.client)) {
      end_timelines(op.client, op.invoked, tally);
      // A restarted client numbers its sessions on from those that it has had.
      std::ranges::fill(client.sessions, std::nullopt);
      client.first_session = client.unused_session;
      client.incarnation = run_.world.incarnation(op.client);
    }
    const std::uint32_t index = op.request.session - client.first_session;
    client.unused_session =
        std::max({client.unused_session, op.request.session + 1,
                  client.first_session + static_cast<std::uint32_t>(client.sessions.size())});
    std::optional<EndedRequest>* last =
        index < client.sessions.size() ? &client.sessions[index] : nullptr;
    if (line.invocation) {
      if (last != nullptr && *last) tally.add((*last)->is_good, op.invoked - (*last)->returned);
      if (last != nullptr) last->reset();
    } else if (!line.is_abandoned) {
      const bool is_good = tally.is_good(op.succeeded(), op.returned - op.invoked);
      tally.add(is_good, op.returned - op.invoked);
      // Reads that follow a write, and final reads, belong to no session of the loop.
      if (last != nullptr) *last = {op.returned, is_good};
    }
  }

  // Adds the time since the last request of each session.
  void end_all(AvailabilityTally& tally) const {
    for (std::uint32_t i = 0; i < clients_.size(); ++i)
      end_timelines({first_client_ + i}, run_.world.now(), tally);
  }

 private:
  struct EndedRequest {
    Time returned;
    bool is_good = false;
  };
  struct ClosedClient {
    std::vector<std::optional<EndedRequest>> sessions;  // Each is empty while a request is open.
    std::uint32_t first_session = 0;
    std::uint32_t unused_session = 0;
    Incarnation incarnation = {};
  };

  void end_timelines(NodeId client, Time now, AvailabilityTally& tally) const {
    const std::optional<Duration>& stop = run_.scenario.workload->stop;
    for (const std::optional<EndedRequest>& last :
         clients_[client.value - first_client_].sessions) {
      if (!last) continue;
      Time end = stop ? std::min(now, Time{} + *stop) : now;
      for (const FaultPeriod& fault : run_.observer.checks().faults().periods()) {
        if (fault.node == client && fault.target == FaultTarget::crash &&
            fault.from >= last->returned)
          end = std::min(end, fault.from);
      }
      tally.add(last->is_good, std::max(end - last->returned, Duration{}));
    }
  }

  const RunView run_;
  std::uint32_t first_client_;
  std::vector<ClosedClient> clients_;
};

// Sums up the downtime of outages by the order of magnitude of their lengths, in constant memory.
class DowntimeByLength {
 public:
  void add(Duration downtime) { sums_[magnitude_of(downtime)] += downtime; }
  // Includes each outage that is at least four times as long, and none below twice as long.
  Duration far_above(Duration usual) const {
    Duration sum;
    for (std::size_t i = magnitude_of(usual) + 2; i < sums_.size(); ++i) sum += sums_[i];
    return sum;
  }

 private:
  static std::size_t magnitude_of(Duration length) {
    return static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(length.ns)));
  }

  std::array<Duration, 64> sums_{};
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
    if (const Outage* outage = clients_.just_ended(OutageOf::all_requests))
      downtime_.add(outage->downtime());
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
  // a stall from the usual wait for an answer.
  MetricValue follow(const MeasuredRun& run, Continuation&,
                     const Requirement& bound) const override {
    const MetricValue share = value(run);
    const bool demands_much =
        bound.sign().starts_with('>') || share.value == availability_metric.calm_value;
    if (bound.status_for(share) != BoundStatus::met || !demands_much ||
        run.scenario.workload->latency_limit || run.injector.history().empty())
      return share;
    const std::optional<Duration> usual = longest_outage_without_faults(run);
    DowntimeByLength downtime = downtime_;
    if (const std::optional<Outage> last = clients_.outages().ongoing(run.world.now()))
      downtime.add(last->downtime());
    const Duration stalled = downtime.far_above(usual.value_or(Duration{}));
    const auto whole = static_cast<Wide>(run.observer.metrics().throughput(run.world.now()).ns);
    const Wide up = whole - std::min(whole, static_cast<Wide>(stalled.ns));
    if (whole == 0 ||
        bound.is_met_by(static_cast<std::uint64_t>(up * scale_of(MetricUnit::share) / whole)))
      return share;
    return MetricValue{}.because(
        "waiting_counts_as_available",
        formatted("no request succeeded for {} of the run, but those that waited count as good",
                  rounded(stalled)),
        "say in workload.latency_limit how long a good request may take");
  }

 private:
  const ClientMetrics& clients_;
  AvailabilityTally ended_;
  std::optional<SessionTimelines> timelines_;
  DowntimeByLength downtime_;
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
