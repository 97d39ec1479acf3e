#include "sim/run/client_metrics.h"

#include <algorithm>

namespace ballast {

ClientMetrics::ClientMetrics(const Scenario& scenario, const HistoryRecorder& history, bool sampled)
    : history_(history), workload_(scenario.workload), sampled_(sampled) {
  if (scenario.statistics) steady_.emplace(*scenario.statistics);
}

void ClientMetrics::record(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (steady_ && measuring_) measure(line);
  OperationTally& tally = operations_[static_cast<std::size_t>(op.operation)];
  if (line.invocation) {
    ++tally.invoked;
    first_invocation_ = std::min(first_invocation_, op.invoked);
    return occupancy_.enter(op.invoked);
  }
  tally.ok += op.succeeded();
  last_return_ = op.returned;
  const Duration waited = op.returned - op.invoked;
  occupancy_.leave(op.returned, waited);
  if (sampled_) interval_latencies_.record(history_.counted(op.outcome, waited));
}

void ClientMetrics::measure(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    steady_->began(op.invoked, occupancy_.there());
  } else {
    steady_->ended(op.number, op.outcome == Completion::ok,
                   history_.counted(op.outcome, op.returned - op.invoked));
  }
}

// A finite workload runs until its last request has ended, so that a backlog lowers the rate.
Throughput ClientMetrics::throughput(Time now) const {
  if (!workload_) return {};
  const Time from = workload_->script ? first_invocation_ : Time{} + workload_->start;
  Time to = now;
  if (workload_->is_finite() && history_.open() == 0) {
    const Time stop = workload_->stop && !workload_->script ? Time{} + *workload_->stop : Time{};
    to = std::min(now, std::max(stop, last_return_));
  }
  if (to <= from) return {};
  return {history_.ended(Completion::ok), static_cast<std::uint64_t>((to - from).ns)};
}

bool ClientMetrics::balances(Time at) const {
  const std::uint64_t ended = history_.ended(Completion::ok) + history_.ended(Completion::fail) +
                              history_.ended(Completion::info);
  return history_.invoked() == ended + history_.open() && occupancy_.there() == history_.open() &&
         occupancy_.balances(at, history_.open_for(at));
}

}  // namespace ballast
