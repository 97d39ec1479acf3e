// Checks the placement whenever the directory has nothing left to move. Only the servers that the
// directory considers up and in count as alternatives, so a false suspicion is no violation.
#include <algorithm>
#include <vector>

#include "algorithms/placement/checks/layout.h"
#include "sim/base/flat_map.h"

namespace ballast::placement {
namespace {

class ReplicasApart final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe_notable<PlacementSettled>(this);
  }

  void on(const PlacementSettled& settled, const StatedFact& heard) {
    const std::vector<NodeId> servers = layout_->eligible();
    const Layout::Domains available = layout_->domains(servers);
    for (const Shard& shard : layout_->shards()) {
      const auto suffice = [&](const char* domains, std::size_t used, std::size_t all) {
        const std::size_t possible = std::min<std::size_t>(all, settled.replicas);
        if (used < possible)
          report(shard, Sentence("{} of {} possible {}", used, possible, domains), heard);
        return used >= possible;
      };
      const Layout::Domains used = layout_->domains(shard.replicas);
      if (!suffice("servers", shard.replicas.size(), servers.size())) return;
      if (!suffice("machines", used.machines, available.machines)) return;
      if (settled.zone_aware && !suffice("zones", used.zones, available.zones)) return;
    }
  }

 private:
  void report(const Shard& shard, const Sentence& shortfall, const StatedFact& heard) const {
    Sentence sentence("rebalancing has ended, but shard {} uses only {}", shard.first, shortfall);
    for (const NodeId server : shard.replicas) {
      sentence += Sentence("; {} is on {}", server, layout_->member(server).location);
    }
    raise(heard, sentence, {layout_->version(shard.epoch).placed});
  }

  const Layout* layout_ = nullptr;
};

const RegisterCheck<ReplicasApart> replicas_apart_check({
    .name = "replicas_apart",
    .summary = "After rebalancing, the replicas of a shard are on as many servers, machines and "
               "zones as possible.",
    .source = "Ghemawat et al. 2003 (GFS), 4.2",
    .scope = CheckScope::all_groups,
});

class ShardsBalanced final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    layout_ = to.tracker<Layout>();
    to.subscribe_notable<PlacementSettled>(this);
  }

  void on(const PlacementSettled& settled, const StatedFact& heard) {
    if (!settled.balanced) return;
    decided();
    FlatMap<NodeId, std::uint64_t> loads;
    for (const Shard& shard : layout_->shards()) {
      for (const NodeId server : shard.replicas) loads[server] += shard.weight;
    }
    for (const NodeId to : layout_->eligible()) {
      const std::uint64_t low = loads[to];
      for (const Shard& shard : layout_->shards()) {
        for (const NodeId from : shard.replicas) {
          const std::uint64_t high = loads[from];
          if (low + shard.weight >= high || !may_move(shard.replicas, from, to, settled)) continue;
          raise(heard,
                Sentence("rebalancing has ended with load {} on {} and {} on {}, although shard {} "
                         "of weight {} could move between them",
                         high, from, low, to, shard.first, shard.weight),
                {layout_->version(shard.epoch).placed, layout_->marked_in(to)});
          return;
        }
      }
    }
  }

 private:
  bool may_move(const Replicas& replicas, NodeId from, NodeId to,
                const PlacementSettled& settled) const {
    if (replicas.contains(to)) return false;
    const Layout::Domains before = layout_->domains(replicas);
    const Layout::Domains after = layout_->domains(replicas.without(from).with(to));
    return after.machines >= before.machines &&
           (!settled.zone_aware || after.zones >= before.zones);
  }

  const Layout* layout_ = nullptr;
};

const RegisterCheck<ShardsBalanced> shards_balanced_check({
    .name = "shards_balanced",
    .summary = "After rebalancing by load, no move of one replica would narrow the gap between two "
               "servers and keep the replicas apart.",
    .source = "Ghemawat et al. 2003 (GFS), 4.3",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast::placement
