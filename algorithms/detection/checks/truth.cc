#include "algorithms/detection/checks/truth.h"

#include <algorithm>

#include "sim/base/sort.h"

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

GroundTruth::GroundTruth(std::span<const Group> groups)
    : detectors_(detector_nodes(groups)),
      nodes_(detectors_.empty() ? 0 : detectors_.back().value + 1),
      observers_(nodes_.size()) {}

void GroundTruth::subscribe(Subscriptions& to) {
  to.subscribe<Believes, Lists, Watching>(this);
  if (detectors_.empty()) return;
  to.faults(this);
  to.messages(this);
}

GroundTruth::View GroundTruth::view(NodeId observer, NodeId member) const {
  const Observer& of = observers_[observer.value];
  if (const View* own = of.views.find(member)) return *own;
  return of.list.covers(member) ? of.listed : View{};
}

GroundTruth::Link GroundTruth::link(NodeId from, NodeId to) const {
  const Link* used = links_.find(key_of(from, to));
  return used == nullptr ? Link{} : *used;
}

// The end of a fault may release messages that were held back.
Time GroundTruth::last_arrival(NodeId from, NodeId to) const {
  const Time due = link(from, to).last_arrival;
  for (auto fault = ended_.rbegin(); fault != ended_.rend() && fault->until > due; ++fault) {
    if (fault->links.contains(from, to)) return fault->until;
  }
  return due;
}

std::vector<NodeId> GroundTruth::members_of_interest(NodeId observer) const {
  const Observer& of = observers_[observer.value];
  std::vector<NodeId> members(of.misjudged.begin(), of.misjudged.end());
  if (of.last_corrected) members.push_back(of.last_corrected);
  if (!down_.empty()) members.push_back(*down_.begin());
  members.push_back(covers(observer.next()) ? observer.next() : detectors_.front());
  std::erase_if(members, [&](NodeId id) { return !std::ranges::binary_search(detectors_, id); });
  sort_ascending(members);
  members.erase(std::unique(members.begin(), members.end()), members.end());
  return members;
}

Time GroundTruth::connected_since(NodeId a, NodeId b) const {
  for (const LinkSet& links : faulty_) {
    if (links.contains(a, b) || links.contains(b, a)) return never;
  }
  return std::max({link(a, b).timely_since, link(b, a).timely_since, last_link_fault_});
}

void GroundTruth::set_down_since(NodeId id, Time at) {
  nodes_[id.value].down_since = at;
  const bool has_changed = at == never ? down_.erase(id) > 0 : down_.insert(id).second;
  if (!has_changed) return;
  for (const NodeId observer : detectors_) compare_with_truth(observer, id);
}

void GroundTruth::compare_with_truth(NodeId observer, NodeId member) {
  Observer& of = observers_[observer.value];
  const std::optional<Belief> belief = view(observer, member).belief;
  const bool is_down = node(member).down_since != never;
  if (belief && (is_down ? belief->status < Status::failed : belief->status != Status::alive)) {
    of.misjudged.insert(member);
  } else if (of.misjudged.erase(member) > 0) {
    of.last_corrected = member;
  }
}

std::uint64_t GroundTruth::bytes_held() const {
  std::uint64_t bytes = links_.size() * 64;
  // The other checks and the meter have a view too.
  for (const Observer& each : observers_)
    bytes += 200 + each.views.size() * 128 + each.misjudged.size() * 48;
  return bytes;
}

void GroundTruth::on(const Lists& fact, const StatedFact& heard) {
  if (!covers(heard.node)) return;
  Observer& observer = observers_[heard.node.value];
  observer.list.ranges.push_back(fact);
  observer.listed = {Belief{}, heard.event, heard.at, heard.at};
  for (const NodeId member : down_) compare_with_truth(heard.node, member);
}

void GroundTruth::on(const Believes& fact, const StatedFact& heard) {
  if (!covers(heard.node) || !covers(fact.member)) return;
  // A node outside the group is as silent as a crashed one.
  if (fact.member == heard.node && fact.belief.status == Status::left)
    return crashed(heard.node, heard.at);
  if (fact.member == heard.node) set_down_since(heard.node, never);
  View view = this->view(heard.node, fact.member);
  const bool is_new = !view.belief || view.belief->incarnation < fact.belief.incarnation;
  if (is_new || view.belief->status >= Status::failed) view.not_failed_since = heard.at;
  if (is_new || view.belief->status == Status::alive) view.not_alive_since = heard.at;
  view.belief = fact.belief;
  view.stated = heard.event;
  observers_[heard.node.value].views[fact.member] = view;
  compare_with_truth(heard.node, fact.member);
}

void GroundTruth::on(const Watching& fact, const StatedFact& heard) {
  if (!covers(heard.node)) return;
  Node& node = nodes_[heard.node.value];
  node.guarantees = fact;
  if (node.faults == 0) node.healthy_since = std::min(node.healthy_since, heard.at);
}

void GroundTruth::crashed(NodeId id, Time at) {
  if (!covers(id)) return;
  Node& node = nodes_[id.value];
  set_down_since(id, at);
  node.healthy_since = node.paused_at = never;
  observers_[id.value] = {};
}

// A detector writes nothing, and uses the monotonic clock, whose drift its guarantees allow for.
void GroundTruth::on_fault(const FaultPeriod& fault, Time at) {
  if (fault.target == FaultTarget::link) return on_link_fault(fault, at);
  if (!covers(fault.node)) return;
  Node& node = nodes_[fault.node.value];
  if (fault.target == FaultTarget::crash) {
    if (!fault.is_open()) set_down_since(fault.node, never);
  } else if (fault.target == FaultTarget::pause) {
    if (fault.is_open()) node.paused_at = node.healthy_since == never ? never : at;
    if (!fault.is_open()) node.resumed_at = at;
    node.healthy_since = never;
  } else if (fault.target == FaultTarget::cpu || fault.target == FaultTarget::clock) {
    if (fault.target == FaultTarget::cpu) node.faults += fault.is_open() ? 1 : -1;
    node.healthy_since = node.paused_at = never;
  }
}

void GroundTruth::on_link_fault(const FaultPeriod& fault, Time at) {
  last_link_fault_ = at;
  if (fault.is_open()) return faulty_.push_back(fault.links);
  ended_.push_back(fault);
  faulty_.erase(std::ranges::find(faulty_, fault.links.digest(), &LinkSet::digest));
}

void GroundTruth::sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) {
  if (!covers(from) || !covers(to)) return;
  Link& link = links_[key_of(from, to)];
  if (arrives) link.last_arrival = std::max(link.last_arrival, *arrives);
  if (!arrives || *arrives - at > node(from).guarantees.max_delay) {
    link.timely_since = std::max(link.timely_since, arrives.value_or(at));
  }
}

void GroundTruth::held_up(NodeId from, NodeId to, Time until) {
  sent(from, to, until, until);
  sent(from, to, until, std::nullopt);
}

}  // namespace ballast::detection
