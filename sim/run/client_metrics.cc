#include "sim/run/client_metrics.h"

#include "sim/scenario/offered_load.h"

namespace ballast {

ClientMetrics::ClientMetrics(const Scenario& scenario, const HistoryRecorder& history, bool sampled)
    : history_(history), first_client_(scenario.server_count() + 1), sampled_(sampled) {
  if (!scenario.statistics) return;
  const KnownMeans known = known_means(scenario);
  steady_.emplace(*scenario.statistics, known);
  if (!scenario.statistics->control_variates || !known.work) return;
  // These streams repeat each client's draws of work, one per operation. If they fall out of step,
  // the control variate becomes less effective but stays unbiased.
  for (std::uint32_t i = 0; i < scenario.client_count(); ++i) {
    works_.emplace_back(scenario.seed, Purpose::work, i);
  }
}

void ClientMetrics::record(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (steady_ && measuring_) measure(line);
  if (line.invocation) return occupancy_.enter(op.invoked);
  const Duration waited = op.returned - op.invoked;
  occupancy_.leave(op.returned, waited);
  if (sampled_) interval_latencies_.record(history_.counted(op.outcome, waited));
}

void ClientMetrics::measure(const HistoryLine& line) {
  const ClientOperation& op = *line.operation;
  if (line.invocation) {
    const std::uint32_t client = op.client.value - first_client_;
    steady_->began(op.invoked, occupancy_.there(), works_.empty() ? 0 : works_[client].next());
  } else {
    steady_->ended(op.number, op.outcome == Completion::ok,
                   history_.counted(op.outcome, op.returned - op.invoked));
  }
}

bool ClientMetrics::balances(Time at) const {
  const std::uint64_t ended = history_.ended(Completion::ok) + history_.ended(Completion::fail) +
                              history_.ended(Completion::info);
  return history_.invoked() == ended + history_.open() && occupancy_.there() == history_.open() &&
         occupancy_.balances(at, history_.open_for(at));
}

}  // namespace ballast
