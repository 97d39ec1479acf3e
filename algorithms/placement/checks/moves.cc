// Checks each step by which a shard moves.
#include <vector>

#include "algorithms/placement/checks/layout.h"

namespace ballast::placement {
namespace {

class CopiesKept final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe_notable<ShardPlaced>(this);
  }

  void on(const ShardPlaced& placed, const StatedFact& heard) {
    const auto [before, event, copied] = layout_->predecessor();
    if (!before.epoch) return;
    for (const NodeId server : placed.replicas) {
      if (before.replicas.contains(server) || (server == before.learner && copied)) continue;
      raise(heard, "incomplete_copy",
            Sentence("{} becomes a replica of shard {} in epoch {} without a complete copy", server,
                     placed.shard, placed.epoch),
            {event});
      return;
    }
    std::uint32_t up = 0;
    for (const NodeId server : before.replicas) up += layout_->member(server).up ? 1 : 0;
    if (placed.replicas.size() >= up && !placed.replicas.empty()) return;
    raise(heard, "replicas_dropped",
          Sentence("shard {} had {} working replicas, but epoch {} keeps only {}", placed.shard, up,
                   placed.epoch, placed.replicas.size()),
          {event});
  }

 private:
  const Layout* layout_ = nullptr;
};

const RegisterCheck<CopiesKept> copies_kept_check({
    .name = "copies_kept",
    .summary = "A new replica of a shard has a complete copy, and a working replica leaves only "
               "when another replaces it.",
    .source = "Lin et al. 2008 (PacificA), Reconfiguration Invariant",
    .scope = CheckScope::all_groups,
});

// While the planner's inputs stay the same, a server may gain or lose a shard only once. The copies
// made are then exactly those that the final placement needs.
class MovesNeeded final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe_notable<EditCommitted, ServerMarked, ShardPlaced>(this);
  }

  void crashed(NodeId node, Time) override {
    if (node == directory_) changes_.clear();
  }
  void on(const EditCommitted& edit, const StatedFact&) {
    if (edit.takeover) changes_.clear();
  }
  void on(const ServerMarked&, const StatedFact&) { changes_.clear(); }

  void on(const ShardPlaced& placed, const StatedFact& heard) {
    directory_ = heard.node;
    const Shard before = layout_->predecessor().shard;
    const Shard after = layout_->version(placed.epoch).shard;
    if (before.first != after.first || before.last != after.last || before.weight != after.weight) {
      changes_.clear();
      return;
    }
    if (after.learner && !before.is_on(after.learner)) note(after.first, after.learner, heard);
    if (before.learner && !after.is_on(before.learner)) note(after.first, before.learner, heard);
    for (const NodeId server : before.replicas) {
      if (!after.is_on(server)) note(after.first, server, heard);
    }
  }

 private:
  struct Change {
    Token shard;
    NodeId server;
    EventId event;
  };

  void note(Token shard, NodeId server, const StatedFact& heard) {
    for (const Change& earlier : changes_) {
      if (earlier.shard != shard || earlier.server != server) continue;
      raise(
          heard, "moved_back",
          Sentence("shard {} moved both to and from {}, although no server and no load had changed",
                   shard, server),
          {earlier.event});
    }
    changes_.push_back({shard, server, heard.event});
  }

  const Layout* layout_ = nullptr;
  NodeId directory_;
  std::vector<Change> changes_;
};

const RegisterCheck<MovesNeeded> moves_needed_check({
    .name = "moves_needed",
    .summary = "Rebalancing copies only the replicas that the new placement needs.",
    .source = "Weil et al. 2006 (CRUSH), movement factor",
    .scope = CheckScope::all_groups,
});

}  // namespace
}  // namespace ballast::placement
