// Mutants of the directory and the server: each class breaks one rule on purpose.
#include <memory>
#include <vector>

#include "algorithms/placement/directory.h"
#include "algorithms/placement/router.h"
#include "algorithms/placement/server.h"
#include "sim/protocol/mutant.h"

namespace ballast::placement {
namespace {

// --- The directory ------------------------------------------------------------------------------

// Doris #1501: each server counts as a machine, so one machine may get all replicas of a shard.
struct MachinesIgnored final : Mutant<MachinesIgnored, Directory> {
  using Mutant::Mutant;
  void mark(Member changed, Step<Directory>& step) override {
    changed.location.machine = changed.server.value;
    Directory::mark(changed, step);
  }
};
const RegisterMutant<MachinesIgnored> machines_ignored("machines_ignored");

// Redpanda #6058: a server is filled only to the average of the whole cluster. In a small zone that
// is too little, and its neighbour stays overloaded.
struct QuotaIgnoresZones final : Mutant<QuotaIgnoresZones, Directory> {
  using Mutant::Mutant;
  Plan make_plan(const std::vector<Shard>& shards) const override {
    Plan plan = Directory::make_plan(shards);
    const std::size_t quota = shards.size() * config_.replicas / members_.size();
    std::vector<std::uint32_t> held(members_.size());
    for (const Shard& shard : shards) {
      for (const NodeId server : shard.replicas) ++held[index_of(server)];
    }
    const Planner planner(config_, members_, salt_);
    for (std::size_t i = 0; i < shards.size(); ++i) {
      const Replicas& present = shards[i].replicas;
      bool is_repair = planner.spread(present) < planner.spread(plan[i]);
      for (const NodeId server : present) is_repair |= !member(server).is_eligible();
      bool over_quota = false;
      for (const NodeId server : plan[i]) {
        if (!present.contains(server)) over_quota |= ++held[index_of(server)] > quota;
      }
      if (over_quota && !is_repair) plan[i] = present;
    }
    return plan;
  }
};
const RegisterMutant<QuotaIgnoresZones> quota_ignores_zones("quota_ignores_zones");

// Redpanda PR #6845: a shard with enough healthy replicas is left alone. Replicas that doubled up
// while a zone was down never part again.
struct SpreadNeverRepaired final : Mutant<SpreadNeverRepaired, Directory> {
  using Mutant::Mutant;
  Plan make_plan(const std::vector<Shard>& shards) const override {
    Plan plan = Directory::make_plan(shards);
    for (std::size_t i = 0; i < shards.size(); ++i) {
      std::uint32_t healthy = 0;
      for (const NodeId server : shards[i].replicas) healthy += member(server).is_eligible();
      if (healthy == config_.replicas) plan[i] = shards[i].replicas;
    }
    return plan;
  }
};
const RegisterMutant<SpreadNeverRepaired> spread_never_repaired("spread_never_repaired");

// ScyllaDB #6459: the directory keeps the location that a server reported first.
struct LocationCached final : Mutant<LocationCached, Directory> {
  using Mutant::Mutant;
  void mark(Member changed, Step<Directory>& step) override {
    const Member& known = member(changed.server);
    if (known.incarnation) changed.location = known.location;
    Directory::mark(changed, step);
  }
};
const RegisterMutant<LocationCached> location_cached("location_cached");

// HBASE-23594: a second recovery of a server works from the first one's list of shards, and
// reassigns shards that have moved since.
struct RecoveredTwice final : Mutant<RecoveredTwice, Directory> {
  using Mutant::Mutant;
  void mark(Member changed, Step<Directory>& step) override {
    Directory::mark(changed, step);
    if (changed.up) return;
    for (Shard shard : listed) {
      if (shard.primary() != changed.server) continue;
      shard.replicas = shard.replicas.without(changed.server);
      commit({shard}, step);
    }
    for (const Shard& shard : map_.shards()) {
      if (shard.primary() == changed.server && shard.replicas.size() > 1) listed.push_back(shard);
    }
  }
  std::vector<Shard> listed;
};
const RegisterMutant<RecoveredTwice> recovered_twice("recovered_twice");

// HBASE-23693: a split takes two records. A crash between them leaves keys without a shard.
struct SplitNotAtomic final : Mutant<SplitNotAtomic, Directory> {
  using Mutant::Mutant;
  void split(const Shard& left, const Shard& right, Step<Directory>& step) override {
    commit({left}, step);
    commit({right}, step);
  }
};
const RegisterMutant<SplitNotAtomic> split_not_atomic("split_not_atomic");

// Elasticsearch #45851: all shards weigh the same, so the busy ones may share a server.
struct BalancedByCount final : Mutant<BalancedByCount, Directory> {
  using Mutant::Mutant;
  Plan make_plan(const std::vector<Shard>& shards) const override {
    std::vector<Shard> alike = shards;
    for (Shard& shard : alike) shard.weight = 1;
    return Directory::make_plan(alike);
  }
};
const RegisterMutant<BalancedByCount> balanced_by_count("balanced_by_count");

// A move removes the old replica first, so the shard is one copy short while the learner fills.
struct RemovedBeforeCopied final : Mutant<RemovedBeforeCopied, Directory> {
  using Mutant::Mutant;
  void begin_move(Shard& shard, NodeId learner, const Replicas& wanted) const override {
    shard.learner = learner;
    for (const NodeId server : shard.replicas.without(shard.primary())) {
      if (!wanted.contains(server)) shard.replicas = shard.replicas.without(server);
    }
  }
};
const RegisterMutant<RemovedBeforeCopied> removed_before_copied("removed_before_copied");

// A move goes to any free server instead of the planned one, so its copy is wasted.
struct MoveIgnoresPlan final : Mutant<MoveIgnoresPlan, Directory> {
  using Mutant::Mutant;
  void begin_move(Shard& shard, NodeId, const Replicas&) const override {
    for (const Member& each : members_) {
      if (each.is_eligible() && !shard.is_on(each.server)) shard.learner = each.server;
    }
  }
};
const RegisterMutant<MoveIgnoresPlan> move_ignores_plan("move_ignores_plan");

// A new holder of the lock fences only the node that answers first, usually itself. It continues a
// log that may lack committed edits.
struct LockTrusted final : Mutant<LockTrusted, Directory> {
  using Mutant::Mutant;
  std::size_t nodes_to_fence() const override { return 1; }
};
const RegisterMutant<LockTrusted> lock_trusted("lock_trusted");

// Shards fail over, but their lost copies are never made again.
struct NeverRepairs final : Mutant<NeverRepairs, Directory> {
  using Mutant::Mutant;
  void start_moves(Step<Directory>&) override {}
};
const RegisterMutant<NeverRepairs> never_repairs("never_repairs");

// A shard waits for its dead primary.
struct NeverFailsOver final : Mutant<NeverFailsOver, Directory> {
  using Mutant::Mutant;
  bool fail_over(Shard& shard, Step<Directory>& step) const override {
    return member(shard.primary()).up && Directory::fail_over(shard, step);
  }
};
const RegisterMutant<NeverFailsOver> never_fails_over("never_fails_over");

// A standby that gets the lock waits until it has fenced every node, also the dead holder.
struct StandbyWaitsForAll final : Mutant<StandbyWaitsForAll, Directory> {
  using Mutant::Mutant;
  std::size_t nodes_to_fence() const override { return config_.nodes.size(); }
};
const RegisterMutant<StandbyWaitsForAll> standby_waits_for_all("standby_waits_for_all");

// --- The server ---------------------------------------------------------------------------------

// YDB PR #2286: after a split, the parent's replicas keep serving its whole range for a while
// (here, until the left half changes again). The new shard does not see those writes.
struct ParentServesAfterSplit final : Mutant<ParentServesAfterSplit, Server> {
  using Mutant::Mutant;
  void install(const Shard& shard) override {
    const Shard before = map_.empty() ? shard : map_.at(shard.first);
    if (before.first == shard.first && shard.last < before.last) {
      parent = before;
    } else if (shard.first == parent.first) {
      parent = {};
    }
    if (lingers_at(shard.first)) {
      map_.put(shard);  // keeps the rows
    } else {
      Server::install(shard);
    }
  }
  const Shard& shard_at(Token token) const override {
    return lingers_at(token) ? parent : map_.at(token);
  }
  bool lingers_at(Token token) const {
    return parent.is_on(self_) && parent.first <= token && token <= parent.last;
  }
  Shard parent;
};
const RegisterMutant<ParentServesAfterSplit> parent_serves_after_split("parent_serves_after_split");

// The primary answers reads alone. With a stale map, it does not know that it has been replaced.
struct LocalReads final : Mutant<LocalReads, Server> {
  using Mutant::Mutant;
  Replicas must_confirm(const Shard& shard, const Command& command) const override {
    return command.operation == Operation::read ? Replicas{} : Server::must_confirm(shard, command);
  }
};
const RegisterMutant<LocalReads> local_reads("local_reads");

// The learner gets only the copy, and misses the writes to keys that the copy has passed.
struct LearnerMissesWrites final : Mutant<LearnerMissesWrites, Server> {
  using Mutant::Mutant;
  Replicas must_confirm(const Shard& shard, const Command& command) const override {
    return Server::must_confirm(shard, command).without(shard.learner);
  }
};
const RegisterMutant<LearnerMissesWrites> learner_misses_writes("learner_misses_writes");

// RIFL (Lee et al. 2015) requires that completion records migrate with their object. Here they stay
// behind, and the new primary executes a retry again.
struct ReceiptsNotCopied final : Mutant<ReceiptsNotCopied, Server> {
  using Mutant::Mutant;
  Row row_to_copy(const Row& row) const override {
    return {row.key, row.value, row.epoch, row.revision, {}};
  }
};
const RegisterMutant<ReceiptsNotCopied> receipts_not_copied("receipts_not_copied");

// --- The router ---------------------------------------------------------------------------------

// A silent shard is treated as a balancer treats a silent server: its keys go to the next one.
struct SpillsToNextShard final : Mutant<SpillsToNextShard, Router> {
  using Mutant::Mutant;
  void on_silence(const Pending& pending) override {
    contacts_[pending.shard] = contacts_[(pending.shard + 1) % contacts_.size()];
  }
};
const RegisterMutant<SpillsToNextShard> spills_to_next_shard("spills_to_next_shard");

// Only a redirect updates the cached leader, and a lost machine sends none.
struct KeepsSilentLeader final : Mutant<KeepsSilentLeader, Router> {
  using Mutant::Mutant;
  void on_silence(const Pending&) override {}
};
const RegisterMutant<KeepsSilentLeader> keeps_silent_leader("keeps_silent_leader");

}  // namespace

}  // namespace ballast::placement
