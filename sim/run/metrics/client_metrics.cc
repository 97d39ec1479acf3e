#include "sim/run/metrics/client_metrics.h"

#include <algorithm>

namespace ballast {

ClientMetrics::ClientMetrics(const Scenario& scenario, const HistoryRecorder& history,
                             const FaultInjector& injector, bool takes_samples)
    : history_(history),
      injector_(injector),
      workload_(scenario.workload),
      takes_samples_(takes_samples) {
  if (scenario.statistics) steady_state_.emplace(*scenario.statistics);
  if (takes_samples) partial_outages_.emplace(scenario);
}

ClientMetrics::ClientMetrics(const ClientMetrics& original, const HistoryRecorder& history,
                             const FaultInjector& injector)
    : history_(history),
      injector_(injector),
      workload_(original.workload_),
      outages_(original.outages_),
      write_outages_(original.write_outages_),
      latest_request_(original.latest_request_),
      latest_write_(original.latest_write_),
      occupancy_(original.occupancy_),
      takes_samples_(false) {}

void ClientMetrics::record(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (steady_state_ && collects_statistics_) update_steady_state(line);
  if (injector_.history().size() != faults_seen_) note_idle_period(line);
  const Outage* ended = outages_.record(line.what(), line.at());
  if (is_write(op.operation)) write_outages_.record(line.what(), line.at());
  if (partial_outages_) {
    partial_outages_->record(line, ended);
    note_failures(line, ended);
  }
  OperationTally& tally = operations_[op.operation];
  if (line.invocation) {
    ++tally.invoked;
    first_invocation_ = std::min(first_invocation_, op.invoked);
    return occupancy_.enter(op.invoked);
  }
  tally.ok += op.succeeded();
  if (!op.succeeded()) failing_clients_.insert(op.client);
  last_return_ = op.returned;
  latest_request_.add(op.invoked, op.succeeded());
  if (is_write(op.operation)) latest_write_.add(op.invoked, op.succeeded());
  const Duration waited = op.returned - op.invoked;
  occupancy_.leave(op.returned, waited);
  if (!takes_samples_) return;
  interval_latencies_.record(history_.charged_latency(op.outcome, waited));
  if (line.failure) ++interval_failures_[line.failure];
}

void ClientMetrics::note_failures(const HistoryLine& line, const Outage* ended) {
  if (line.what() == RequestEvent::failed) ++failures_since_success_[line.failure];
  if (ended == nullptr || failures_since_success_.empty()) return;
  const std::optional<Outage> longest = outages_.longest_after_first_success(line.at());
  if (ended->is_first || (longest && longest->from == ended->from))
    failures_by_outage_[ended->from] = failures_since_success_;
  failures_since_success_.clear();
}

FailureCounts ClientMetrics::failures_in(const Outage& outage) const {
  if (outage.is_final) return failures_since_success_;
  const auto found = failures_by_outage_.find(outage.from);
  return found == failures_by_outage_.end() ? FailureCounts{} : found->second;
}

void ClientMetrics::note_idle_period(const HistoryLine& line) {
  faults_seen_ = injector_.history().size();
  if (occupancy_.there() == 0) idle_periods_.push_back({last_return_, line.operation->invoked});
}

bool ClientMetrics::was_idle(Period period) const {
  if (history_.open_count() == 0 && last_return_ <= period.from) return true;
  const auto idle = std::ranges::lower_bound(idle_periods_, period.to, {}, &Period::to);
  return idle != idle_periods_.end() && idle->from <= period.from;
}

void ClientMetrics::update_steady_state(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    steady_state_->began(op.invoked, occupancy_.there());
  } else {
    steady_state_->ended(op.number, op.outcome == Completion::ok,
                         history_.charged_latency(op.outcome, op.returned - op.invoked));
  }
}

// A finite workload runs until its last request has ended, so that a backlog lowers the rate.
Throughput ClientMetrics::throughput(Time now) const {
  if (!workload_) return {};
  const Time from = workload_->script ? first_invocation_ : Time{} + workload_->start;
  Time to = now;
  if (workload_->is_finite() && history_.open_count() == 0) {
    const Time stop = workload_->stop && !workload_->script ? Time{} + *workload_->stop : Time{};
    to = std::min(now, std::max(stop, last_return_));
  }
  if (to <= from) return {};
  return {history_.ended_count(Completion::ok), static_cast<std::uint64_t>((to - from).ns)};
}

bool ClientMetrics::is_consistent(Time at) const {
  const std::uint64_t ended = history_.ended_count(Completion::ok) +
                              history_.ended_count(Completion::fail) +
                              history_.ended_count(Completion::info);
  return history_.invoked_count() == ended + history_.open_count() &&
         occupancy_.there() == history_.open_count() &&
         occupancy_.balances(at, history_.total_open_time(at));
}

}  // namespace ballast
