#include "sim/run/metrics/tier_meter.h"

#include <algorithm>
#include <span>

#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

std::uint64_t requests_queued_at(NodeId node, const World& world) {
  if (!world.is_up(node)) return 0;
  return world.machine(node).cpu.waiting_requests() + world.queue_length(node);
}

// Observers see an answer before its receiver handles it.
bool is_awaited_success(const Occurrence& received, bool is_replicated, const World& world) {
  const Answer& answer = world.pools().answers()[received.payload.slot];
  if (answer.response.outcome != Outcome::ok) return false;
  const ReturnPath path = world.pools().path_of(received.payload);
  if (!path.proxy) return world.process(received.node).awaits_answer(answer.request);
  return world.proxy_calls().is_open(answer.request, path, received.peer, !is_replicated);
}

}  // namespace

TierMeter::TierMeter(const Scenario& scenario, RequestSelection selection)
    : selection_(std::move(selection)), servers_(scenario.server_count() + 1) {
  const std::vector<Group> groups = scenario.node_groups();
  for (const NodeGroup* group : tiers_from(scenario, scenario.workload_target())) {
    Tier& tier = tiers_.emplace_back();
    tier.report.group = group->name;
    tier.report.answers = group->traits().forwarding != Forwarding::direct;
    tier.nodes = groups[static_cast<std::size_t>(group - scenario.groups.data())].nodes;
    tier.is_replicated = !group->traits().independent_nodes && !group->forwards();
    for (const NodeId node : tier.nodes) servers_[node.value].tier = tiers_.size() - 1;
  }
}

bool TierMeter::has_tags(const Occurrence& request, NodeId sender, const World& world) const {
  const Command& command = world.pools().requests()[request.payload.slot].command;
  return selection_.has_tags(command.operation, sender);
}

TierMeter::Tier* TierMeter::tier_of(NodeId node) {
  const std::size_t index = node.value < servers_.size() ? servers_[node.value].tier : SIZE_MAX;
  return index == SIZE_MAX ? nullptr : &tiers_[index];
}

bool TierMeter::Tier::mark(RequestId request, std::uint64_t SeenRequests::* bits) {
  const std::uint64_t bit = std::uint64_t{1} << request.sequence % 64;
  request.sequence /= 64;
  std::uint64_t& word = seen_requests[request].*bits;
  return (std::exchange(word, word | bit) & bit) == 0;
}

void TierMeter::see(const Occurrence& seen, const World& world) {
  // A message or a timer is seen before its handler runs, so the queue is read one occurrence
  // later.
  read_queue(std::exchange(last_active_node_, seen.node), world);
  if (seen.what == OccurrenceKind::fired) return;
  Tier* own = tier_of(seen.node);
  if (seen.what == OccurrenceKind::crashed) {
    if (own != nullptr) see_crash(*own, seen.node);
    return;
  }
  Tier* other = tier_of(seen.peer);
  if (own == other) return;
  if (other != nullptr || seen.what == OccurrenceKind::dropped) track_transit(seen, world);
  if (seen.what == OccurrenceKind::held_up || seen.what == OccurrenceKind::dropped) return;
  const bool is_received = seen.what == OccurrenceKind::received;
  if (seen.payload.type == Pools::answer_type) {
    if (!is_received && own != nullptr) see_answer_sent(*own, seen, world);
    if (is_received && other != nullptr && selection_.has_time(seen.at) &&
        is_awaited_success(seen, other->is_replicated, world)) {
      const RequestId request = world.pools().answers()[seen.payload.slot].request;
      other->present.good += other->mark(request, &SeenRequests::good);
    }
  } else if (seen.payload.type == Pools::request_type && is_received && own != nullptr) {
    see_request_received(*own, seen, world);
  }
}

void TierMeter::read_queue(NodeId node, const World& world) {
  Tier* tier = tier_of(node);
  if (tier == nullptr) return;
  const std::uint64_t queued = requests_queued_at(node, world);
  TierInterval& present = tier->present;
  present.queued =
      present.queued - std::exchange(servers_[node.value].queue_length, queued) + queued;
  if (selection_.has_time(world.now()))
    present.max_queued = std::max(present.max_queued, present.queued);
}

void TierMeter::see_crash(Tier& tier, NodeId node) {
  const bool counts =
      selection_.has_outcome({FailureCause::of(FailureReason::connection_reset), node});
  for (auto [request, arrivals] : std::exchange(tier.unanswered, {})) {
    const auto lost =
        std::erase_if(arrivals, [&](const Arrival& each) { return each.node == node; });
    if (counts) tier.report.ended.failed += lost;
    if (!arrivals.empty()) tier.unanswered[request] = std::move(arrivals);
  }
}

void TierMeter::track_transit(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::sent && seen.payload.type == Pools::request_type) {
    if (!has_tags(seen, seen.node, world)) return;
    const std::span arrivals = std::span(seen.delivery->at).first(seen.delivery->arrivals);
    in_transit_[seen.message] = {seen.peer, seen.at,
                                 arrivals.empty() ? Time::max() : std::ranges::min(arrivals)};
    return;
  }
  if (seen.what != OccurrenceKind::held_up && seen.what != OccurrenceKind::dropped) return;
  Transit* transit = in_transit_.find(seen.message);
  if (transit == nullptr) return;
  if (seen.what == OccurrenceKind::held_up) transit->due = seen.at;
  if (seen.what != OccurrenceKind::dropped) return;
  // Every tier loses its share of messages at random, which says nothing about its latency.
  if (seen.reason != DropReason::lost && selection_.has_time(transit->arrival(seen.at)) &&
      selection_.has_outcome({FailureCause::of(FailureReason::timeout), seen.node}))
    ++tier_of(transit->to)->report.ended.failed;
  in_transit_.take(seen.message);
}

void TierMeter::see_request_received(Tier& tier, const Occurrence& seen, const World& world) {
  const Pool<Request>& requests = world.pools().requests();
  const Request& request = requests[seen.payload.slot];
  const bool is_first_attempt = tier.mark(request.id, &SeenRequests::arrived);
  if (selection_.has_time(seen.at)) {
    ++tier.present.attempts;
    tier.report.requests += is_first_attempt;
  }
  const std::optional<Transit> transit = in_transit_.take(seen.message);
  const Time arrival = transit ? transit->arrival(seen.at) : seen.at;
  if (!tier.report.answers || !has_tags(seen, seen.peer, world) || !selection_.has_time(arrival))
    return;
  tier.unanswered[request.id].push_back({seen.node, requests.path(seen.payload.slot), arrival});
}

// An answer belongs to the attempt at its node with its ticket. A store may answer from another
// node, and a late answer may lack the ticket; the oldest of the closest matches counts then.
void TierMeter::see_answer_sent(Tier& tier, const Occurrence& seen, const World& world) {
  const Answer& answer = world.pools().answers()[seen.payload.slot];
  const ReturnPath path = world.pools().path_of(seen.payload);
  std::vector<Arrival>* arrivals = tier.unanswered.find(answer.request);
  if (arrivals == nullptr) return;
  const auto match = std::ranges::max_element(*arrivals, {}, [&](const Arrival& each) {
    return std::pair(each.path == path, each.node == seen.node);
  });
  const Duration latency = seen.at - match->at;
  arrivals->erase(match);
  if (arrivals->empty()) tier.unanswered.take(answer.request);
  // A redirect to the leader ends nothing: the attempt that follows it counts.
  if (answer.response.outcome == Outcome::redirect && answer.response.leader) return;
  tier.report.waits.add(latency);
  const bool is_ok = answer.response.outcome == Outcome::ok;
  const bool is_degraded = is_ok && answer.header.failure;
  if (!selection_.has_outcome(is_ok ? RequestFailure{} : answer.failure(seen.node), is_degraded))
    return;
  if (is_ok) tier.report.ended.answered.record(latency);
  tier.report.ended.failed += !is_ok;
  tier.present.degraded += is_degraded;
  tier.present.lookups += answer.header.is_cache_hit.has_value();
  tier.present.hits += answer.header.is_cache_hit == true;
}

void TierMeter::end_interval(const World& world) {
  for (Tier& tier : tiers_) {
    tier.present.to = world.now();
    for (const NodeId node : tier.nodes) read_queue(node, world);
    const std::uint64_t queued = tier.present.queued;
    tier.report.intervals.push_back(std::exchange(
        tier.present,
        {.from = world.now(), .to = world.now(), .queued = queued, .max_queued = queued}));
  }
}

std::vector<TierReport> TierMeter::finish(const World& world) {
  if (world.now() > tiers_.front().present.from) end_interval(world);
  for (const auto& [message, transit] : in_transit_) {
    if (selection_.has_time(transit.arrival(world.now())))
      tier_of(transit.to)->report.unanswered.record(world.now() - transit.sent);
  }
  std::vector<TierReport> reports;
  for (Tier& tier : tiers_) {
    for (const auto& [request, arrivals] : tier.unanswered) {
      for (const Arrival& each : arrivals) tier.report.unanswered.record(world.now() - each.at);
    }
    reports.push_back(std::move(tier.report));
  }
  return reports;
}

}  // namespace ballast
