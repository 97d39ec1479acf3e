#include "sim/kernel/link_profiles.h"

#include <algorithm>
#include <span>

namespace ballast {

LinkProfiles::Behaviour::Behaviour(LinkProfile profile)
    : LinkProfile(std::move(profile)),
      only_delays(loss.is_zero() && duplicate.is_zero() && !fifo),
      constant(latency.min() == latency.max()),
      shortest(latency.min()) {}

void LinkProfiles::add(const LinkSet& links, const ProfileChange& change) {
  for (const LinkBlock& block : links.blocks()) {
    const auto rule = static_cast<std::uint32_t>(rules_.size());
    rules_.push_back(change);
    by_node_.resize(std::max<std::size_t>(
        {by_node_.size(), block.from.bounds().back(), block.to.bounds().back()}));
    for (const NodeId node : block.from.nodes()) by_node_[node.value].as_sender.push_back(rule);
    for (const NodeId node : block.to.nodes()) by_node_[node.value].as_receiver.push_back(rule);
  }
}

const LinkProfiles::RulesOfNode& LinkProfiles::rules_of(NodeId node) const {
  static const RulesOfNode none;
  return node.value < by_node_.size() ? by_node_[node.value] : none;
}

// A balancer may have a rule for each of its endpoints, so this walks the shorter of the two lists.
template <class Visit>
void LinkProfiles::for_each_rule(NodeId from, NodeId to, Visit visit) const {
  if (rules_.empty()) return;
  std::span<const std::uint32_t> shorter = rules_of(from).as_sender;
  std::span<const std::uint32_t> longer = rules_of(to).as_receiver;
  if (longer.size() < shorter.size()) std::swap(shorter, longer);
  for (const std::uint32_t rule : shorter) {
    if (std::ranges::binary_search(longer, rule)) visit(rule);
  }
}

std::uint32_t LinkProfiles::number_of(NodeId from, NodeId to) {
  std::uint32_t number = 0;
  for_each_rule(from, to, [&](std::uint32_t rule) {
    const auto [known, is_new] =
        changed_.try_emplace({number, rule}, static_cast<std::uint32_t>(behaviours_.size()));
    if (is_new) {
      const LinkProfile& old = behaviours_[number];
      const ProfileChange& change = rules_[rule];
      behaviours_.emplace_back(
          LinkProfile{change.latency.value_or(old.latency), change.loss.value_or(old.loss),
                      change.duplicate.value_or(old.duplicate), change.fifo.value_or(old.fifo)});
    }
    number = known->second;
  });
  return number;
}

const Distribution& LinkProfiles::latency(NodeId from, NodeId to) const {
  const Distribution* latest = &behaviours_.front().latency;
  for_each_rule(from, to, [&](std::uint32_t rule) {
    if (rules_[rule].latency) latest = &*rules_[rule].latency;
  });
  return *latest;
}

Duration LinkProfiles::latency_bound(NodeId to) const {
  Duration bound = behaviours_.front().latency.max();
  for (const std::uint32_t rule : rules_of(to).as_receiver) {
    if (rules_[rule].latency) bound = std::max(bound, rules_[rule].latency->max());
  }
  return bound;
}

}  // namespace ballast
