// The lasting behaviour of links: a default, and rules that change it for sets of links.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/base/distribution.h"
#include "sim/base/link_set.h"

namespace ballast {

// The behaviour of a link. Random delays can reorder messages, unless the link is `fifo`: then each
// message arrives at least a nanosecond after the previous one.
struct LinkProfile {
  Distribution latency;
  Ratio loss;
  Ratio duplicate;
  bool fifo = false;
};

// Replaces those members of a LinkProfile for which it has a value.
struct ProfileChange {
  std::optional<Distribution> latency = {};
  std::optional<Ratio> loss = {};
  std::optional<Ratio> duplicate = {};
  std::optional<bool> fifo = {};
};

// A rule takes memory for each node that it names, and none for a pair. So a delay between two
// zones of 5,000 nodes takes 20,000 numbers, although it changes 50 million links.
class LinkProfiles {
 public:
  // A profile with precomputed properties.
  struct Behaviour : LinkProfile {
    explicit Behaviour(LinkProfile profile);
    bool only_delays = false;  // The link loses and duplicates nothing, and is not fifo.
    bool constant = false;     // Every delay equals `shortest`.
    Duration shortest;
  };
  // Lists the rules that name a node, oldest first. Nodes with equal lists are interchangeable.
  struct RulesOfNode {
    std::vector<std::uint32_t> as_sender;
    std::vector<std::uint32_t> as_receiver;
    friend auto operator<=>(const RulesOfNode&, const RulesOfNode&) = default;
  };

  LinkProfiles() = default;
  explicit LinkProfiles(LinkProfile usual) { behaviours_.emplace_back(std::move(usual)); }

  // Adds a rule, which acts after all earlier ones.
  void add(const LinkSet& links, const ProfileChange& change);

  // Returns the number of the link's behaviour, which is 0 if no rule applies. This invalidates the
  // references that the other functions have returned.
  std::uint32_t number_of(NodeId from, NodeId to);
  const Behaviour& operator[](std::uint32_t number) const { return behaviours_[number]; }

  const Distribution& latency(NodeId from, NodeId to) const;
  // No link to this node takes longer than this.
  Duration latency_bound(NodeId to) const;
  const RulesOfNode& rules_of(NodeId node) const;

 private:
  template <class Visit>
  void for_each_rule(NodeId from, NodeId to, Visit visit) const;

  std::vector<ProfileChange> rules_;  // Each block of a set of links is a rule of its own.
  std::vector<RulesOfNode> by_node_;
  std::vector<Behaviour> behaviours_;
  // Maps a behaviour and a rule to the behaviour that the rule makes of it.
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint32_t> changed_;
};

}  // namespace ballast
