// Measures the client operations of a run: occupancy, outages, steady-state
// statistics, and the latencies of the current sample.
#pragma once

#include <optional>
#include <set>
#include <utility>

#include "sim/base/assert.h"
#include "sim/load/history.h"
#include "sim/measure/occupancy.h"
#include "sim/measure/steady_state.h"
#include "sim/run/findings/partial_outages.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace ballast {

enum class OutageOf : std::uint8_t { all_requests, writes };

class ClientMetrics {
 public:
  // `takes_samples` says whether a Sampler reads the latencies of each interval.
  ClientMetrics(const Scenario& scenario, const HistoryRecorder& history,
                const FaultInjector& injector, bool takes_samples);
  // Makes the metrics of a copy of the run, which takes neither samples nor statistics.
  ClientMetrics(const ClientMetrics& original, const HistoryRecorder& history,
                const FaultInjector& injector);

  void record(const HistoryLine& line);
  // Excludes later operations from the statistics, because a check is about to change the load.
  void stop_statistics() { collects_statistics_ = false; }

  const auto& operations() const { return operations_; }
  // The throughput from the start of the workload to `now`, or to the end of a finite workload.
  Throughput throughput(Time now) const;

  const OutageTracker& outages(OutageOf which = OutageOf::all_requests) const {
    return which == OutageOf::writes ? write_outages_ : outages_;
  }
  // Returns why the requests of an outage have failed. Only a recorded run knows that, for the
  // longest outages of all requests and the ongoing one.
  FailureCounts failures_in(const Outage& outage) const;
  const LatestRequest& latest_request(OutageOf which) const {
    return which == OutageOf::writes ? latest_write_ : latest_request_;
  }
  // Returns the worst outage that hit only some requests, such as the writes or those to one shard.
  // REQUIRES that the constructor got `takes_samples`.
  std::optional<OutageReport> worst_partial_outage(Time now) const {
    SIM_ASSERT(partial_outages_.has_value(), "only a sampled run tracks partial outages");
    return PartialOutages(*partial_outages_).worst(now, outages_.ongoing(now));
  }
  // Whether no request was open at any time of the period. REQUIRES that a fault began it.
  bool was_idle(Period period) const;
  // Returns the clients that have had at least one unsuccessful request.
  const std::set<NodeId>& failing_clients() const { return failing_clients_; }
  // Null unless the scenario asks for statistics.
  SteadyState* steady_state() { return steady_state_ ? &*steady_state_ : nullptr; }
  Histogram& interval_latencies() { return interval_latencies_; }
  FailureCounts take_interval_failures() { return std::exchange(interval_failures_, {}); }
  // Checks the bookkeeping: every operation has ended or is open, and Little's law holds.
  bool is_consistent(Time at) const;

 private:
  void update_steady_state(const HistoryLine& line);
  void note_failures(const HistoryLine& line, const Outage* ended);
  void note_idle_period(const HistoryLine& line);

  const HistoryRecorder& history_;
  const FaultInjector& injector_;
  const std::optional<Workload>& workload_;
  OutageTracker outages_;
  OutageTracker write_outages_;
  LatestRequest latest_request_;
  LatestRequest latest_write_;
  std::optional<PartialOutages> partial_outages_;
  FailureCounts failures_since_success_;
  std::map<Time, FailureCounts> failures_by_outage_;  // The key is the outage's start.
  std::size_t faults_seen_ = 0;
  // The periods without an open request, in the order of time. Only those in which a fault began
  // are kept, so that the list does not grow with the requests.
  std::vector<Period> idle_periods_;
  std::set<NodeId> failing_clients_;
  decltype(OperationCounts::by_kind) operations_{};
  Time first_invocation_ = Time::max();
  Time last_return_;
  Occupancy occupancy_;
  std::optional<SteadyState> steady_state_;
  Histogram interval_latencies_;
  FailureCounts interval_failures_;
  bool takes_samples_;
  bool collects_statistics_ = true;
};

}  // namespace ballast
