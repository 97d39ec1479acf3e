// The promises of the stores' options: the size of the in-sync set, the return of a replica,
// and the losses that a store survives.
#include <algorithm>
#include <utility>
#include <vector>

#include "algorithms/replication/checks/stores.h"
#include "algorithms/replication/facts.h"
#include "algorithms/replication/quorum/config.h"
#include "sim/base/flat_map.h"
#include "sim/protocol/checking/duty.h"

namespace ballast::replication {
namespace {

// The views of one group of replicas.
struct StoreViews : ReplicaGroup {
  // The core may never hear of a view whose monitor is cut off, or has crashed before it told
  // anybody. The core then goes on in the previous view.
  bool may_stay_in_previous(const Healing& healing) const {
    return previous.epoch &&
           std::ranges::none_of(learners, [&](NodeId node) { return healing.has(node); });
  }
  bool promises_minimum() const {
    return has_in_sync_set() && options->fewest_members() > 1 && options->acks == Acks::all;
  }

  FlatMap<Term, std::pair<ViewChosen, EventId>> all;
  ViewChosen latest;
  ViewChosen previous;
  // The monitors that have stated the latest view in their present incarnation.
  std::vector<NodeId> learners;
};

struct Views final : FactListener, Stores<StoreViews> {
  using Stores::Stores;
  void subscribe(Subscriptions& to) override { to.subscribe<ViewChosen>(this); }
  void on(const ViewChosen& view, const StatedFact& heard) {
    StoreViews& store = of(heard.node);
    store.all[view.epoch] = {view, heard.event};
    if (view.epoch > store.latest.epoch) {
      store.previous = std::exchange(store.latest, view);
      store.learners.clear();
    }
    if (view.epoch == store.latest.epoch) store.learners.push_back(heard.node);
  }
  void crashed(NodeId node, Time) override { std::erase(of(node).learners, node); }
};

// The check in_sync_complete shows that the members of the set really have the write.
class MinInSync final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    views_ = to.tracker<Views>();
    if (std::ranges::any_of(*views_, &StoreViews::promises_minimum))
      to.subscribe<WriteAcknowledged>(this);
  }

  void on(const WriteAcknowledged& write, const StatedFact& heard) {
    const StoreViews& store = views_->of(heard.node);
    const auto* chosen = store.all.find(write.epoch);
    if (chosen == nullptr || !store.promises_minimum()) return;
    decided();
    const std::vector<NodeId> in_sync = chosen->first.in_sync_nodes();
    if (in_sync.size() >= store.options->fewest_members()) return;
    raise(heard, "too_few_in_sync",
          Sentence("{} acknowledged a write in epoch {} with only {} in sync, although "
                   "min_insync_replicas is {}",
                   heard.node, write.epoch, in_sync, store.options->min_insync_replicas),
          {chosen->second});
  }

 private:
  const Views* views_ = nullptr;
};

const RegisterCheck<MinInSync> min_in_sync_check({
    .name = "min_in_sync",
    .summary = "No write is acknowledged while fewer than min_insync_replicas are in sync.",
    .source = "Kafka's manual, min.insync.replicas",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

class PrimaryHoldsLock final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<LockRenewed, ServedUnderLock>(this); }

  void on(const LockRenewed& renewed, const StatedFact& heard) {
    renewals_[heard.node] = {saturating_add(renewed.asked, renewed.hold_limit), heard.event};
  }
  void on(const ServedUnderLock& served, const StatedFact& heard) {
    const auto [lapses, event] = renewals_[heard.node];
    if (served.at < lapses) return;
    raise(heard, "no_lock",
          Sentence("{} took a request as the primary at {} by its clock, but {}", heard.node,
                   served.at,
                   event ? Sentence("its lock had lapsed at {}", lapses)
                         : Sentence("it never had the lock")),
          {event});
  }

 private:
  FlatMap<NodeId, std::pair<Time, EventId>> renewals_;  // when the latest one lapses
};

const RegisterCheck<PrimaryHoldsLock> primary_holds_lock_check({
    .name = "primary_holds_lock",
    .summary =
        "A primary with a lock takes requests only within the hold limit of its last renewal.",
    .source = "Patroni's manual, DCS Failsafe Mode",
});

class ReplicaRejoins final : public Duty {
 public:
  void subscribe(Subscriptions& to) override { views_ = to.tracker<Views>(); }

  bool begin(const Healing& healing) override {
    for (const StoreViews& store : *views_) {
      if (!store.has_in_sync_set()) continue;
      for (const NodeId node : store.replicas.nodes) {
        const ReplicaConfig& own = *store.replicas.options<ReplicaConfig>(node);
        if (std::max(healing.round_trip, own.detector.interval) * 2 > own.max_lag ||
            healing.round_trip + own.detector.interval > own.detector.usual_timeout()) {
          undecided(
              "timeout_too_short",
              "max_lag or the detector's timeout is so short that a healthy replica may stay out");
          return false;
        }
        if (healing.has(node)) outside_.push_back(node);
      }
    }
    return !outside_.empty();
  }

  std::optional<Debt> debt(const Healing& healing) override {
    for (const StoreViews& store : *views_) {
      if (store.may_stay_in_previous(healing)) {
        for (const NodeId node : store.previous.in_sync_nodes()) std::erase(outside_, node);
      }
      for (const NodeId node : store.latest.in_sync_nodes()) std::erase(outside_, node);
    }
    if (outside_.empty()) return std::nullopt;
    const NodeId first = outside_.front();
    return Debt{
        first,
        Sentence("{} is still not in sync in epoch {}", first, views_->of(first).latest.epoch),
        outside_.size()};
  }

 private:
  const Views* views_ = nullptr;
  std::vector<NodeId> outside_;  // the healed replicas that have not been in sync since
};

const RegisterCheck<ReplicaRejoins> replica_rejoins_check({
    .name = "replica_rejoins",
    .summary = "After the healing, each healed replica returns to the in-sync set or chain.",
    .source = "KIP-497",
    .scope = CheckScope::all_groups,
    .counts_decisions = true,
});

class ReplicaTolerance final : public FaultTolerance {
 public:
  void subscribe(Subscriptions& to) override { views_ = to.tracker<Views>(); }

  bool survives(NodeId lost, const Healing& rest) const override {
    const StoreViews& store = views_->of(lost);
    if (!store.has(lost)) return false;
    const std::vector<NodeId>& replicas = store.replicas.nodes;
    const ReplicaConfig& options = *store.options;
    // Other detectors promise no deadline. Each backup asks only one client for the lock.
    if (options.detector.method != detection::Method::fixed_timeout ||
        !store.replicas.detector.empty() || !rest.has_all(store.lock_clients))
      return false;
    const auto alive = [&](const std::vector<NodeId>& nodes) {
      return static_cast<std::size_t>(
          std::count_if(nodes.begin(), nodes.end(), [&](NodeId node) { return rest.has(node); }));
    };
    // Any backup may lag too much.
    if (options.max_lag_on_failover) return false;
    if (options.scheme == Scheme::asynchronous)
      return alive(replicas) > options.min_replicas_to_write;
    if (options.scheme == Scheme::semi_synchronous)
      return alive(replicas) >= std::max<std::size_t>(2, replicas.size() - 1);
    if (store.may_stay_in_previous(rest) && alive(store.previous.in_sync_nodes()) == 0)
      return false;
    return alive(store.latest.in_sync_nodes()) >= 1 && alive(replicas) >= options.fewest_members();
  }

 private:
  const Views* views_ = nullptr;
};
const RegisterFaultTolerance<ReplicaTolerance> replica_tolerance("replica");

// Each key keeps R and W replicas. Without ask_all, a coordinator may pick a dead one every time.
class QuorumTolerance final : public FaultTolerance {
 public:
  explicit QuorumTolerance(std::span<const Group> groups) {
    for (const Group& group : groups) {
      if (group.algorithm == "quorum_store") stores_.push_back(group);
    }
  }
  void subscribe(Subscriptions&) override {}

  bool survives(NodeId lost, const Healing& rest) const override {
    for (const Group& store : stores_) {
      const StoreConfig* options = store.options<StoreConfig>(lost);
      if (options == nullptr) continue;
      std::uint32_t dead = 0;
      for (const NodeId node : store.nodes) {
        if (!store.options<StoreConfig>(node)->ask_all) return false;
        dead += !rest.has(node);
      }
      return dead + std::max(options->r, options->w) <= options->n;
    }
    return false;
  }

 private:
  std::vector<Group> stores_;
};
const RegisterFaultTolerance<QuorumTolerance> quorum_tolerance("quorum_store");

}  // namespace
}  // namespace ballast::replication
