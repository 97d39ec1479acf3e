#include "algorithms/detection/checks/truth.h"

#include <algorithm>

namespace ballast::detection {

namespace {

std::vector<NodeId> detector_nodes(std::span<const Group> groups) {
  std::vector<NodeId> nodes;
  for (const Group& group : groups) {
    if (group.detector.empty() && !only_detects(group)) continue;
    for (const NodeId node : group.nodes) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace

bool only_detects(const Group& group) {
  return group.algorithm == "heartbeat" || group.algorithm == "swim";
}

Truth::Truth(std::span<const Group> groups)
    : detectors_(detector_nodes(groups)),
      nodes_(detectors_.empty() ? 0 : detectors_.back().value + 1),
      pairs_(nodes_.size() * nodes_.size()) {}

void Truth::subscribe(Subscriptions& to) {
  to.hear<Believes, Watching>(this);
  if (!detectors_.empty()) to.watch(this);
}

Time Truth::connected_since(NodeId a, NodeId b) const {
  if (pair(a, b).link_faults > 0 || pair(b, a).link_faults > 0) return never;
  return std::max({pair(a, b).timely_since, pair(b, a).timely_since, last_link_fault_});
}

void Truth::on(const Believes& fact, const HeardFact& heard) {
  if (!covers(heard.node) || !covers(fact.member)) return;
  Pair& view = pairs_[index(heard.node, fact.member)];
  const bool is_new = !view.belief || view.belief->incarnation < fact.belief.incarnation;
  if (is_new || view.belief->status == Status::failed) view.not_failed_since = heard.at;
  if (is_new || view.belief->status == Status::alive) view.not_alive_since = heard.at;
  view.belief = fact.belief;
  view.stated = heard.event;
}

void Truth::on(const Watching& fact, const HeardFact& heard) {
  if (!covers(heard.node)) return;
  Node& node = nodes_[heard.node.value];
  node.guarantees = fact;
  if (node.faults == 0) node.healthy_since = std::min(node.healthy_since, heard.at);
}

void Truth::crashed(NodeId id, Time at) {
  if (!covers(id)) return;
  Node& node = nodes_[id.value];
  node.down_since = at;
  node.healthy_since = node.paused_at = never;
  for (const NodeId member : detectors_) pairs_[index(id, member)].belief.reset();
}

void Truth::booted(NodeId id, Time) {
  if (covers(id)) nodes_[id.value].down_since = never;
}

void Truth::paused(NodeId id, bool begins, Time at) {
  if (!covers(id)) return;
  Node& node = nodes_[id.value];
  if (begins) node.paused_at = node.healthy_since == never ? never : at;
  if (!begins) node.resumed_at = at;
  node.healthy_since = never;
}

void Truth::node_fault(NodeId id, bool begins, Time) {
  if (!covers(id)) return;
  Node& node = nodes_[id.value];
  node.faults += begins ? 1 : -1;
  node.healthy_since = node.paused_at = never;
}

void Truth::link_fault(NodeId from, NodeId to, bool begins, Time at) {
  last_link_fault_ = at;
  if (!covers(from) || !covers(to)) return;
  Pair& link = pairs_[index(to, from)];
  link.link_faults += begins ? 1 : -1;
  // The end of a fault may release messages that were held back.
  if (!begins) link.last_arrival = std::max(link.last_arrival, at);
}

void Truth::sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) {
  if (!covers(from) || !covers(to)) return;
  Pair& link = pairs_[index(to, from)];
  if (arrives) link.last_arrival = std::max(link.last_arrival, *arrives);
  if (!arrives || *arrives - at > node(from).guarantees.max_delay) {
    link.timely_since = std::max(link.timely_since, arrives.value_or(at));
  }
}

}  // namespace ballast::detection
