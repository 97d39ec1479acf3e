#include "algorithms/monitoring/checks/truth.h"

#include <algorithm>

namespace ballast::monitoring {

namespace {

bool among(const std::vector<NodeId>& nodes, NodeId node) {
  return std::count(nodes.begin(), nodes.end(), node) > 0;
}

}  // namespace

Truth::Truth(std::span<const Group> groups) {
  for (const Group& group : groups) {
    if (group.algorithm != "monitor" && group.algorithm != "pager") continue;
    for (const NodeId node : group.nodes) alerting_.push_back(node);
  }
}

void Truth::subscribe(Subscriptions& to) {
  if (!alerting_.empty()) to.watch(this);
}

bool Truth::calm(const std::vector<NodeId>& nodes, Time since) const {
  for (const NodeId from : nodes) {
    for (const NodeId to : nodes) {
      const auto place = places_.find({from, from == to ? NodeId{} : to});
      if (place == places_.end()) continue;
      if (!place->second.open.empty() || place->second.disturbed_until >= since) return false;
    }
  }
  return true;
}

bool Truth::keeps_time(NodeId node) const { return !among(wrong_clocks_, node); }

bool Truth::change(const Episode& episode, bool begins) {
  if (alerting_.empty()) return false;
  Place& place = places_[{episode.node, episode.peer}];
  const auto alike = [&](std::size_t i) { return episodes_[i].fault == episode.fault; };
  if (begins) {
    for (const std::size_t i : place.ended) {
      if (alike(i)) episodes_[i].recurred = episode.began;
    }
    std::erase_if(place.ended, alike);
    place.open.push_back(episodes_.size());
    episodes_.push_back(episode);
    return true;
  }
  const auto open = std::find_if(place.open.begin(), place.open.end(), alike);
  if (open == place.open.end()) return false;
  episodes_[*open].ended = episode.began;
  place.disturbed_until = std::max(place.disturbed_until, episode.began);
  place.ended.push_back(*open);
  place.open.erase(open);
  return true;
}

void Truth::crashed(NodeId node, Time at) {
  while (change({FaultClass::pause, node, {}, at}, false)) continue;
  change({FaultClass::crash, node, {}, at}, true);
}

void Truth::clock_changed(NodeId node, const ClockChange& change) {
  const bool drifts = std::max(change.drift_ppb, -change.drift_ppb) > 100'000'000;
  if ((drifts || change.stopped || change.jump.ns != 0) && among(alerting_, node) &&
      keeps_time(node))
    wrong_clocks_.push_back(node);
}

void Truth::booted(NodeId node, Time at) {
  while (change({FaultClass::crash, node, {}, at}, false)) continue;
}

void Truth::paused(NodeId node, bool begins, Time at) {
  change({FaultClass::pause, node, {}, at}, begins);
}

void Truth::node_fault(NodeId node, bool begins, Time at) {
  change({FaultClass::node, node, {}, at}, begins);
}

void Truth::link_fault(NodeId from, NodeId to, bool begins, Time at) {
  change({FaultClass::link, from, to, at}, begins);
}

void Truth::sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) {
  if (!among(alerting_, from) || !among(alerting_, to)) return;
  if (arrives && *arrives - at <= slowest_) return;
  if (arrives && calm({from, to}, at)) {
    slowest_ = *arrives - at;
  } else {
    Time& until = places_[{from, to}].disturbed_until;
    until = std::max(until, arrives.value_or(at));
  }
}

}  // namespace ballast::monitoring
