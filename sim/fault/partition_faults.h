// Partitions described by their shape. Nodes get their places when the fault fires, at random or by
// role, and the result is recorded as an explicit "links_only" or "partition". Clients keep their
// links unless the fault says otherwise.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"

namespace ballast {

struct LinksOnly {
  std::vector<Selector> keep;
  Selector among = Selector::all();
  static constexpr std::string_view name = "links_only";
  static constexpr FaultProperties properties{.phrase = "a partial partition split {}"};
  static constexpr std::string_view doc =
      "Cuts all links between the nodes except those in `keep`, in both directions: the general "
      "form of a partition. [[1, 2], [2, 3]] is a chain of three; a longer list keeps all links "
      "between its nodes. A node may be in several lists.";
  static constexpr auto fields =
      Fields{field("keep", &LinksOnly::keep, "Lists of nodes that keep their links to each other.")
                 .needed(),
             field("among", &LinksOnly::among,
                   "The nodes between which links are cut; other nodes keep all their links.")};
};

// How large the parts of a split are.
BALLAST_ENUM(Sizes, halves, minority, majority, one, uniform, coin);

struct Split {
  Sizes sizes = Sizes::halves;
  std::uint32_t into = 2;        // The nodes fall into this many parts.
  std::optional<Selector> with;  // These nodes go into the first part.
  Selector nodes = Selector::all();
  bool clients = false;
  static constexpr std::string_view name = "split";
  static constexpr FaultProperties properties{.is_partition_shape = true};
  static constexpr std::string_view doc =
      "Splits the nodes at random into parts that cannot reach each other. The sizes: halves (as "
      "equal as possible); minority (the first part is the largest minority); majority (the first "
      "part is the smallest majority); one (the first part is a single node); uniform (the size of "
      "the first part is uniformly random); coin (each node joins a random part).";
  static constexpr auto fields = Fields{
      field("sizes", &Split::sizes, "How large the parts are."),
      field("into", &Split::into, "The number of parts.").at_least(2).at_most(1000),
      field("with", &Split::with,
            "Nodes to put into the first part: \"minority\" with \"leader\" leaves the leader "
            "without a quorum."),
      field("nodes", &Split::nodes, "The nodes to split."),
      field("clients", &Split::clients,
            "Whether each client joins a random part too; otherwise clients reach all parts.")};
};

struct DropInbound {
  Selector nodes;
  static constexpr std::string_view name = "drop_inbound";
  static constexpr FaultProperties properties{};
  static constexpr std::string_view doc =
      "The nodes receive nothing, not even from clients, but can still send.";
  static constexpr auto fields =
      Fields{field("nodes", &DropInbound::nodes, "The nodes that can only send.").needed()};
};

struct DropOutbound {
  Selector nodes;
  static constexpr std::string_view name = "drop_outbound";
  static constexpr FaultProperties properties{};
  static constexpr std::string_view doc =
      "All messages from the nodes are lost, even to clients, but the nodes still receive.";
  static constexpr auto fields =
      Fields{field("nodes", &DropOutbound::nodes, "The nodes that can only receive.").needed()};
};

struct MajoritiesRing {
  Selector nodes = Selector::all();
  static constexpr std::size_t max_shuffled_runs = 64;
  static constexpr std::string_view name = "ring";
  static constexpr FaultProperties properties{.is_partition_shape = true};
  static constexpr std::string_view doc =
      "Puts the nodes into a ring, in random order, in which each sees a different bare majority "
      "around itself (Jepsen's majorities-ring). With 3, 7, 11 ... nodes one of them sees one more "
      "than a majority: no graph gives every node an odd number of neighbours. More than 64 nodes "
      "are shuffled in 64 runs of consecutive nodes.";
  static constexpr auto fields =
      Fields{field("nodes", &MajoritiesRing::nodes, "The nodes of the ring.")};
};

struct Chain {
  Selector nodes = Selector::all();
  static constexpr std::string_view name = "chain";
  static constexpr FaultProperties properties{.is_partition_shape = true};
  static constexpr std::string_view doc =
      "Puts the nodes into a chain, in random order; each reaches only its neighbours. An "
      "algorithm must not pass leadership back and forth forever.";
  static constexpr auto fields = Fields{field("nodes", &Chain::nodes, "The nodes of the chain.")};
};

struct Star {
  Selector center = Selector::of(Role::follower);
  Selector nodes = Selector::all();
  static constexpr std::string_view name = "star";
  static constexpr FaultProperties properties{.is_partition_shape = true};
  static constexpr std::string_view doc =
      "The nodes reach only the center: the leader loses its quorum, and only the center can lead "
      "(the quorum-loss scenario of Omni-Paxos).";
  static constexpr auto fields =
      Fields{field("center", &Star::center, "The node in the middle."),
             field("nodes", &Star::nodes, "The nodes whose links are cut.")};
};

struct ConstrainedElection {
  Selector center = Selector::of(Role::shortest_log);
  Selector nodes = Selector::all();
  static constexpr std::string_view name = "constrained_election";
  static constexpr FaultProperties properties{.needs = FaultNeeds::leader,
                                              .is_partition_shape = true};
  static constexpr std::string_view doc =
      "A star with an isolated leader: only the center reaches a quorum, but an outdated log may "
      "keep it from winning (the constrained-election scenario of Omni-Paxos).";
  static constexpr auto fields =
      Fields{field("center", &ConstrainedElection::center,
                   "The node in the middle. If this selects the leader, the follower with the "
                   "shortest log is used instead."),
             field("nodes", &ConstrainedElection::nodes,
                   "The nodes whose links are cut, including the leader.")};
};

struct OldLeaderBridge {
  Selector nodes = Selector::all();
  static constexpr std::string_view name = "old_leader_bridge";
  static constexpr FaultProperties properties{.needs = FaultNeeds::leader,
                                              .is_partition_shape = true};
  static constexpr std::string_view doc =
      "A bare majority of followers reach each other, and one of them also reaches the leader. All "
      "other links are cut. The majority must elect a new leader although the old one still talks "
      "to one of them (openraft #2078).";
  static constexpr auto fields = Fields{
      field("nodes", &OldLeaderBridge::nodes, "The nodes whose links are cut; at least three.")};
};

struct TwoLeaf {
  Selector nodes = Selector::all();
  static constexpr std::string_view name = "two_leaf";
  static constexpr FaultProperties properties{.needs = FaultNeeds::leader,
                                              .is_partition_shape = true};
  static constexpr std::string_view doc =
      "The leader and enough followers for a bare majority reach each other. Each other node keeps "
      "one link, alternately to one of these followers and to the leader. Writes must continue, "
      "and leadership must not change (openraft #2111).";
  static constexpr auto fields =
      Fields{field("nodes", &TwoLeaf::nodes, "The nodes whose links are cut; at least three.")};
};

}  // namespace ballast
