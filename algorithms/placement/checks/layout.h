// Tracks the shard map and the servers for the checks and the meter, from facts alone.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/placement/facts.h"
#include "sim/base/flat_map.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::placement {

class Layout final : public FactListener {
 public:
  // A version of a shard.
  struct Version {
    Shard shard;
    EventId placed = {};
    bool copied = false;  // its learner has stored the last batch
  };
  // The number of distinct zones and machines among some servers.
  struct Domains {
    std::uint32_t zones = 0;
    std::uint32_t machines = 0;
  };

  void subscribe(Subscriptions& to) override;
  void on(const ServerLocated& located, const StatedFact& heard);
  void on(const ShardCopied& copied, const StatedFact& heard);
  // The directory's facts are notable unless they repeat an edit or come from a replaced node.
  Notable on(const EditCommitted& edit, const StatedFact& heard);
  Notable on(const MapPublished&, const StatedFact& heard) { return is_current(heard.node); }
  Notable on(const PlacementSettled&, const StatedFact& heard) { return is_current(heard.node); }
  Notable on(const ServerMarked& marked, const StatedFact& heard);
  Notable on(const ShardPlaced& placed, const StatedFact& heard);

  const std::vector<Shard>& shards() const { return map_.shards(); }
  // The first version with this epoch; an empty one if there is none.
  Version version(Epoch epoch) const;
  // The version that the latest ShardPlaced has replaced or split; empty for the first map.
  Version predecessor() const { return version(predecessor_); }

  // The directory's verdict on a server, with the location that the server itself has stated for
  // the incarnation that the directory knows.
  Member member(NodeId server) const;
  EventId marked_in(NodeId server) const;
  std::vector<NodeId> eligible() const;
  Domains domains(std::span<const NodeId> servers) const;

 private:
  struct Known {
    Member member;
    EventId marked;
  };

  Notable is_current(NodeId node) const { return Notable{edits_ == 0 || node == editor_}; }

  std::uint64_t edits_ = 0;
  // The node that stated the latest edit first. None once that node restates an older edit.
  NodeId editor_;
  ShardMap map_;
  FlatMap<Epoch, Version> versions_;
  Epoch predecessor_;
  std::vector<Known> servers_;  // by node number
  std::vector<Member> boots_;
};

}  // namespace ballast::placement
