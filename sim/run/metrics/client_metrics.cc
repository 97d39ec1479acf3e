#include "sim/run/metrics/client_metrics.h"

#include <algorithm>

#include "sim/run/metrics/availability.h"

namespace ballast {

ClientMetrics::ClientMetrics(const Scenario& scenario, bool splits_at_faults)
    : scenario_(&scenario) {
  const AvailabilityTally availability = empty_availability(scenario);
  RequestSelection writes = selection_of("", scenario);
  writes.has_only_writes = true;
  tallies_ = {{{}, availability}, {writes, availability}};
  if (scenario.measured_from() > Time{}) {
    tally_by_selection_[""] = tallies_.size();
    tallies_.emplace_back(selection_of("", scenario), availability);
  }
  for (const Metric& each : scenario.asked_metrics) {
    if (tally_by_selection_.try_emplace(each.selection(), tallies_.size()).second)
      tallies_.emplace_back(selection_of(each.selection(), scenario), availability);
  }
  for (const NodeGroup& group : scenario.groups) {
    if (!group.forwards() || !group.traits().splits_keys || !scenario.workload) continue;
    classes_.emplace(scenario);
    writes.has_only_writes = std::ranges::any_of(operations_of(*scenario.workload), is_write);
    shards_.resize(std::max(shards_.size(), group.members.size()), {writes, availability});
  }
  if (!splits_at_faults || scenario.faults.empty()) return;
  const RequestSelection not_yet{.span = {Time::max(), Time::max()}};
  phases_ = {{selection_of("", scenario)}, {not_yet}, {not_yet}};
}

RequestTally* ClientMetrics::shard_of(const ClientOperation& op) {
  const auto shard = classes_ ? classes_->class_of(op.operation, op.key).shard : std::nullopt;
  return shard && *shard < shards_.size() ? &shards_[*shard] : nullptr;
}

std::vector<const RequestTally*> ClientMetrics::witnesses_of_leaders() const {
  std::vector<const RequestTally*> witnesses{writes().begun() > 0 ? &writes() : &measured()};
  for (const RequestTally& each : shards_) witnesses.push_back(&each);
  return witnesses;
}

void ClientMetrics::record(const HistoryLine& line, const FaultsSoFar& faults) {
  const ClientOperation& op = *line.operation;
  for (RequestTally& each : tallies_) each.record(line);
  if (RequestTally* shard = shard_of(op)) shard->record_as_part(line, measured());
  OperationTally& tally = operations_[op.operation];
  if (line.invocation) {
    ++tally.invoked;
    first_invocation_ = std::min(first_invocation_, op.invoked);
    return;
  }
  tally.ok += op.succeeded();
  last_return_ = op.returned;
  if (phases_.empty()) return;
  if (!has_duration_ended_) split_at_faults(faults);
  add_to_phases(op, line.failure);
}

void ClientMetrics::add_to_phases(const ClientOperation& op, const RequestFailure& failure) {
  if (op.number >= begun_) return;
  for (SelectedRequests& each : phases_) each.add(op, failure);
}

// An overload is an effect of the load, and the wait for a write does no harm before its crash.
Time ClientMetrics::end_of_faults(std::span<const FaultPeriod> periods) {
  for (; ended_periods_ < periods.size(); ++ended_periods_) {
    const FaultPeriod& each = periods[ended_periods_];
    if (each.name == cpu_overloaded || each.name == condition::CrashOnWrite::name) continue;
    if (each.is_open()) return Time::max();
    last_fault_end_ = std::max(last_fault_end_, each.until);
  }
  return last_fault_end_;
}

// A border is known before any request beyond it has ended.
[[gnu::noinline]] void ClientMetrics::split_at_faults(const FaultsSoFar& faults) {
  Period& during = phases_[1].selection.span;
  if (during.from == Time::max()) {
    const auto first = std::ranges::find_if(faults.firings, &FaultRecord::fired);
    if (first == faults.firings.end()) return;
    phases_[0].selection.span.to = during.from =
        std::max(first->fault.at, scenario_->measured_from());
  }
  const Time end = std::max(during.from, end_of_faults(faults.periods));
  // A further fault makes what came after the earlier ones a part of the middle phase.
  if (end != during.to) phases_[1].requests.add(std::exchange(phases_[2].requests, {}));
  phases_[2].selection.span.from = during.to = end;
}

std::vector<SelectedRequests> ClientMetrics::phases() const {
  if (phases_.empty() || phases_[1].selection.span.from == Time::max()) return {};
  return phases_;
}

// A finite workload lasts until its last request has ended, so that a backlog lowers the rate.
void ClientMetrics::end_duration(Time now, Time workload_start, const FaultsSoFar& faults) {
  const std::optional<Workload>& workload = scenario_->workload;
  Period asking{workload && !workload->script ? workload_start : first_invocation_, now};
  if (workload && workload->is_finite() && !has_awaited_requests()) {
    const Time stop = workload->stop && !workload->script ? Time{} + *workload->stop : Time{};
    asking.to = std::min(now, std::max(stop, last_return_));
  }
  begun_ = all().begun();
  has_duration_ended_ = true;
  for (std::vector<RequestTally>* some : {&tallies_, &shards_}) {
    for (RequestTally& each : *some)
      each.end_duration(now, asking, begun_, workload && workload->may_be_over(now));
  }
  if (!phases_.empty()) split_at_faults(faults);
  for (SelectedRequests& each : phases_) each.close(asking);
}

void ClientMetrics::give_up(const ClientOperation& op, Time now, RequestTally::Guess guess) {
  for (RequestTally& each : tallies_) each.give_up(op, now, guess);
  if (RequestTally* shard = shard_of(op)) shard->give_up(op, now, guess);
  if (guess == RequestTally::Guess::fails)
    add_to_phases(op, {FailureCause::of(FailureReason::unfinished), op.client});
}

}  // namespace ballast
