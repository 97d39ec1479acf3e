#include "sim/run/metrics/tier_meter.h"

#include <algorithm>
#include <span>

#include "sim/kernel/stream.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

std::uint64_t requests_queued_at(NodeId node, const World& world) {
  if (!world.is_up(node)) return 0;
  std::uint64_t queued = world.machine(node).cpu.waiting_requests();
  for (const NodeMetric& metric : world.metrics(node)) {
    if (metric.name == queued_requests) queued += metric.value;
  }
  return queued;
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
    : selection_(std::move(selection)) {
  const std::vector<Group> groups = scenario.node_groups();
  for (const NodeGroup* group : tiers_from(scenario, scenario.workload_target())) {
    Tier& tier = tiers_.emplace_back();
    tier.report.group = group->name;
    tier.report.answers = group->traits().forwarding != Forwarding::direct;
    tier.nodes = groups[static_cast<std::size_t>(group - scenario.groups.data())].nodes;
    tier.is_replicated = !group->traits().independent_nodes && !group->forwards();
    for (const NodeId node : tier.nodes) tier_indices_[node] = tiers_.size() - 1;
  }
}

bool TierMeter::selects(const Occurrence& request, NodeId sender, const World& world) const {
  const Command& command = payload_as<Request>(world.pools(), request.payload)->command;
  return selection_.has_tags(command.operation, sender) && selection_.has_time(request.at);
}

TierMeter::Tier* TierMeter::tier_of(NodeId node) {
  const std::size_t* index = tier_indices_.find(node);
  return index == nullptr ? nullptr : &tiers_[*index];
}

void TierMeter::see(const Occurrence& seen, const World& world) {
  // A message or a timer is seen before its handler runs, so the queue is read one occurrence
  // later.
  read_queue(std::exchange(last_active_node_, seen.node), world);
  if (seen.what == OccurrenceKind::fired) return;
  if (seen.what == OccurrenceKind::crashed) {
    const auto lost =
        std::erase_if(unanswered_, [&](const auto& each) { return each.second.node == seen.node; });
    if (lost > 0 &&
        selection_.has_outcome({FailureCause::of(FailureReason::connection_reset), seen.node}))
      tier_of(seen.node)->report.ended.failed += lost;
    return;
  }
  Tier* own = tier_of(seen.node);
  Tier* other = tier_of(seen.peer);
  if (own == other) return;
  if (other != nullptr || seen.what == OccurrenceKind::dropped) track_transit(seen, world);
  if (seen.what == OccurrenceKind::held_up || seen.what == OccurrenceKind::dropped) return;
  const bool is_received = seen.what == OccurrenceKind::received;
  if (seen.payload.type == Pools::answer_type) {
    if (!is_received && own != nullptr) see_answer_sent(*own, seen, world);
    if (is_received && other != nullptr && is_awaited_success(seen, other->is_replicated, world)) {
      const RequestId request = world.pools().answers()[seen.payload.slot].request;
      other->present.good += !std::exchange(other->seen_requests[request], true);
    }
  } else if (seen.payload.type == Pools::request_type && is_received && own != nullptr) {
    see_request_received(*own, seen, world);
  }
}

void TierMeter::read_queue(NodeId node, const World& world) {
  Tier* tier = node ? tier_of(node) : nullptr;
  if (tier == nullptr) return;
  const std::uint64_t queued = requests_queued_at(node, world);
  TierInterval& present = tier->present;
  present.queued = present.queued - std::exchange(queue_lengths_[node], queued) + queued;
  present.max_queued = std::max(present.max_queued, present.queued);
}

void TierMeter::track_transit(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::sent && seen.payload.type == Pools::request_type) {
    if (!selects(seen, seen.node, world)) return;
    const std::span arrivals = std::span(seen.delivery->at).first(seen.delivery->arrivals);
    in_transit_[seen.message] = {seen.peer, seen.at,
                                 arrivals.empty() ? Time::max() : std::ranges::min(arrivals)};
    return;
  }
  const auto transit = in_transit_.find(seen.message);
  if (transit == in_transit_.end()) return;
  if (seen.what == OccurrenceKind::held_up) transit->second.due = seen.at;
  if (seen.what != OccurrenceKind::dropped) return;
  // Every tier loses its share of messages at random, which says nothing about its latency.
  if (seen.reason != DropReason::lost &&
      selection_.has_outcome({FailureCause::of(FailureReason::timeout), seen.node}))
    ++tier_of(transit->second.to)->report.ended.failed;
  in_transit_.erase(transit);
}

void TierMeter::see_request_received(Tier& tier, const Occurrence& seen, const World& world) {
  const auto& requests = static_cast<const Pool<Request>&>(world.pools()[seen.payload]);
  const Request& request = requests[seen.payload.slot];
  ++tier.present.attempts;
  if (tier.seen_requests.find(request.id) == nullptr) tier.seen_requests[request.id] = false;
  const auto transit = in_transit_.extract(seen.message);
  if (!tier.report.answers || !selects(seen, seen.peer, world)) return;
  unanswered_.emplace(std::pair(tier.nodes.front(), request.id),
                      Arrival{seen.node, requests.path(seen.payload.slot),
                              transit ? std::min(transit.mapped().due, seen.at) : seen.at});
}

// An answer belongs to the attempt at its node with its ticket. A store may answer from another
// node, and a late answer may lack the ticket; the oldest of the closest matches counts then.
void TierMeter::see_answer_sent(Tier& tier, const Occurrence& seen, const World& world) {
  const Answer& answer = world.pools().answers()[seen.payload.slot];
  const ReturnPath path = world.pools().path_of(seen.payload);
  const auto [first, last] = unanswered_.equal_range({tier.nodes.front(), answer.request});
  if (first == last) return;
  const auto match = std::ranges::max_element(first, last, {}, [&](const auto& each) {
    return std::pair(each.second.path == path, each.second.node == seen.node);
  });
  const Duration latency = seen.at - match->second.at;
  unanswered_.erase(match);
  // A redirect to the leader ends nothing: the attempt that follows it counts.
  if (answer.response.outcome == Outcome::redirect && answer.response.leader) return;
  if (answer.response.outcome != Outcome::ok) {
    tier.report.ended.failed += selection_.has_outcome(answer.failure(seen.node));
  } else if (selection_.has_outcome({})) {
    tier.report.ended.answered.record(latency);
  }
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
  for (const auto& [request, arrival] : unanswered_)
    tier_of(arrival.node)->report.unanswered.record(world.now() - arrival.at);
  for (const auto& [message, transit] : in_transit_)
    tier_of(transit.to)->report.unanswered.record(world.now() - transit.sent);
  std::vector<TierReport> reports;
  for (Tier& tier : tiers_) {
    tier.report.requests = tier.seen_requests.size();
    reports.push_back(std::move(tier.report));
  }
  return reports;
}

}  // namespace ballast
