// Mutants of the quorum store: each class breaks one rule on purpose.
#include <memory>

#include "algorithms/replication/quorum/store.h"
#include "sim/protocol/mutant.h"

namespace ballast::replication {
namespace {

// ScyllaDB #23712: a tombstone is collected while a hint or a replica still has the deleted value.
struct TombstoneCollected final : Mutant<TombstoneCollected, QuorumStore> {
  using Mutant::Mutant;
  void on_timer(Timer timer, Step<QuorumStore>& step) override {
    for (const auto& [key, object] : objects_) {
      if (object.siblings.size() == 1 && object.newest().value == 0) set_object({key});
    }
    QuorumStore::on_timer(timer, step);
  }
};
const RegisterMutant<TombstoneCollected> tombstone_collected("tombstone_collected");

// Demers et al. 1987, 2: anti-entropy copies only live values, so a deletion does not spread.
struct TombstoneNotRepaired final : Mutant<TombstoneNotRepaired, QuorumStore> {
  using Mutant::Mutant;
  bool is_repaired(const Object& object) const override { return object.newest().value != 0; }
};
const RegisterMutant<TombstoneNotRepaired> tombstone_not_repaired("tombstone_not_repaired");

// Riak with allow_mult=false: only the newest of several concurrent versions is kept.
struct SiblingsDropped final : Mutant<SiblingsDropped, QuorumStore> {
  using Mutant::Mutant;
  void merge(Object& into, const Object& other) const override {
    QuorumStore::merge(into, other);
    if (into.siblings.size() > 1) into.siblings = {into.newest()};
  }
};
const RegisterMutant<SiblingsDropped> siblings_dropped("siblings_dropped");

// Replies are counted instead of replicas, so a duplicate completes a quorum.
struct ReplyCountedTwice final : Mutant<ReplyCountedTwice, QuorumStore> {
  using Mutant::Mutant;
  bool is_new_reply(Round& round, NodeId from) const override {
    std::erase(round.silent, from);
    return true;
  }
};
const RegisterMutant<ReplyCountedTwice> reply_counted_twice("reply_counted_twice");

// A node that ceases to be a replica of a key keeps its copy to itself.
struct LeavesWithoutHandOver final : Mutant<LeavesWithoutHandOver, QuorumStore> {
  using Mutant::Mutant;
  void hand_over(const Object&, const std::vector<NodeId>&, Step<QuorumStore>&) override {}
};
const RegisterMutant<LeavesWithoutHandOver> leaves_without_hand_over("leaves_without_hand_over");

}  // namespace

}  // namespace ballast::replication
