// Checks and measures whether the replicas of the quorum store come to agree.
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "algorithms/replication/checks/rings.h"
#include "sim/base/hash_map.h"
#include "sim/base/sort.h"
#include "sim/protocol/checking/duty.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast::replication {
namespace {

// Tracks what each replica holds of each key.
struct Copies final : FactListener {
  struct Copy {
    std::uint64_t siblings = 0;
    Version newest;
    EventId stored;
  };
  struct Key {
    FlatMap<NodeId, Copy> copies;
    Copy on(NodeId node) const { return copies.find(node) ? *copies.find(node) : Copy{}; }
  };

  using Change = std::pair<EventId, KeyId>;

  void subscribe(Subscriptions& to) override { to.subscribe<VersionStored>(this); }
  void on(const VersionStored& stored, const StatedFact& heard) {
    Copy& copy = keys[stored.key].copies[heard.node];
    std::set<Change>& changes = last_changes[heard.node];
    changes.erase({copy.stored, stored.key});
    changes.emplace_hint(changes.end(), heard.event, stored.key);
    copy = {stored.siblings, std::max(copy.newest, stored.version), heard.event};
  }

  // Returns the keys whose copy on either node last changed from `begin` up to `end`, ascending.
  std::vector<KeyId> last_changed(NodeId a, NodeId b, EventId begin, EventId end) const {
    std::vector<KeyId> either;
    for (const std::set<Change>* changes : {last_changes.find(a), last_changes.find(b)}) {
      if (changes == nullptr) continue;
      for (auto at = changes->lower_bound({begin, {}}); at != changes->end() && at->first < end;
           ++at)
        either.push_back(at->second);
    }
    sort_by(either, [](KeyId key) { return key.value; });
    either.erase(std::unique(either.begin(), either.end()), either.end());
    return either;
  }

  FlatMap<KeyId, Key> keys;
  PerNode<std::set<Change>> last_changes;
};

// Counts exchanges instead of time, so the check holds under faults and while other keys change.
class ReplicasConverge final : public Checker {
 public:
  explicit ReplicasConverge(const Group& group) {
    if (is_quorum_store(group)) store_ = group;
  }

  void subscribe(Subscriptions& to) override {
    copies_ = to.tracker<Copies>();
    rings_ = to.tracker<Rings>();
    to.subscribe<AntiEntropy>(this);
  }

  void on(const AntiEntropy& exchange, const StatedFact& heard) {
    const EventId reverse = exchanges_[{exchange.peer, heard.node}].copied_since;
    Exchange& own = exchanges_[{heard.node, exchange.peer}];
    if (!exchange.finished) own = {exchange.tag, heard.event, own.copied_since};
    if (!exchange.finished || exchange.tag != own.tag) return;
    own.copied_since = own.begun;
    const EventId since = std::min(own.begun, reverse);
    if (!use_common_ring(heard.node, exchange.peer, since)) return;
    // A key that was judged before needs no second look, unless it or the ring has changed.
    EventId judged = std::exchange(judged_until_[std::minmax(heard.node, exchange.peer)], since);
    if (rings_->of(heard.node).changed >= judged) judged = {};
    for (const KeyId id : copies_->last_changed(heard.node, exchange.peer, judged, since)) {
      const Copies::Key& key = *copies_->keys.find(id);
      const Copies::Copy here = key.on(heard.node);
      const Copies::Copy there = key.on(exchange.peer);
      if (std::max(here.stored, there.stored) >= since) continue;
      const auto is_party = [&](NodeId node) {
        return node == heard.node || node == exchange.peer;
      };
      if (here.siblings != there.siblings && std::ranges::count_if(replicas_of(id), is_party) < 2)
        continue;
      decided();
      if (here.siblings == there.siblings) continue;
      return raise(heard,
                   Sentence("key {} still differs after anti-entropy in both directions: the "
                            "newest version on {} is {}, and on {} {}",
                            id, heard.node, here.newest, exchange.peer, there.newest),
                   {here.stored, there.stored});
    }
  }

 private:
  struct Exchange {
    std::uint64_t tag = 0;
    EventId begun;
    EventId copied_since;  // the beginning of the latest exchange that has finished
  };

  // False unless both nodes have had the same ring since then.
  bool use_common_ring(NodeId a, NodeId b, EventId since) {
    const Rings::View& view = rings_->of(a);
    if (store_.nodes.empty() || view.membership != rings_->of(b).membership ||
        std::max(view.changed, rings_->of(b).changed) >= since)
      return false;
    if (!ring_ || ring_->first != view.membership) {
      ring_.emplace(view.membership, Rings::ring_of(store_, view.membership));
      replicas_ = {};
    }
    return true;
  }
  const std::vector<NodeId>& replicas_of(KeyId key) {
    std::vector<NodeId>& replicas = replicas_[key];
    if (replicas.empty()) replicas = ring_->second.replicas_of(key.value);
    return replicas;
  }

  Group store_;  // It has no nodes if the group runs another algorithm.
  // These cache the ring that was used last, and the replicas of each key in it.
  std::optional<std::pair<Membership, MemberRing>> ring_;
  HashMap<KeyId, std::vector<NodeId>> replicas_;
  const Rings* rings_ = nullptr;
  const Copies* copies_ = nullptr;
  std::map<std::pair<NodeId, NodeId>, Exchange> exchanges_;    // The peer comes second.
  std::map<std::pair<NodeId, NodeId>, EventId> judged_until_;  // The lower node comes first.
};

const RegisterCheck<ReplicasConverge> replicas_converge_check({
    .name = "replicas_converge",
    .summary = "Once a key has stopped changing and anti-entropy has run in both directions, two "
               "replicas hold the same versions of it.",
    .source = "DeCandia et al. 2007 (Dynamo), 4.7",
    .counts_decisions = true,
});

class KeysHandedOver final : public Duty {
 public:
  explicit KeysHandedOver(const Group& group) {
    if (is_quorum_store(group)) store_ = group;
  }

  void subscribe(Subscriptions& to) override {
    copies_ = to.tracker<Copies>();
    rings_ = to.tracker<Rings>();
    to.subscribe<VersionStored, MemberChanged>(this);
  }
  void on(const VersionStored& stored, const StatedFact&) {
    if (ring_) changed_keys_.insert(stored.key);
  }
  void on(const MemberChanged&, const StatedFact&) { is_ring_outdated_ = has_changed_ = true; }

  bool begin(const Healing&) override { return has_changed_; }
  // This is asked after each event, so it looks only at the keys that have changed.
  std::optional<Debt> debt(const Healing& healing) override {
    if (std::exchange(is_ring_outdated_, false)) ring_debt_ = find_common_ring(healing);
    if (ring_debt_) return ring_debt_;
    for (const KeyId id : std::exchange(changed_keys_, {})) {
      if (const auto old = key_debts_.extract(id)) missing_copies_ -= old.mapped().amount;
      if (std::optional<Debt> owed = debt_of(id, healing)) {
        missing_copies_ += owed->amount;
        key_debts_.emplace(id, std::move(*owed));
      }
    }
    if (key_debts_.empty()) return std::nullopt;
    const Debt& first = key_debts_.begin()->second;
    return Debt{first.node, first.sentence, missing_copies_};
  }

 private:
  // Sets ring_ if all healed nodes agree on it, and otherwise returns one that is behind.
  std::optional<Debt> find_common_ring(const Healing& healing) {
    std::vector<NodeId> healed = store_.nodes;
    std::erase_if(healed, [&](NodeId node) { return !healing.has(node); });
    Membership latest;
    for (const NodeId node : healed) latest.merge(rings_->of(node).membership);
    for (const NodeId node : healed) {
      if (rings_->of(node).membership == latest) continue;
      return Debt{node, Sentence("{} has not learnt of a change of the ring", node),
                  ~std::uint64_t{0}};
    }
    ring_ = Rings::ring_of(store_, latest);
    for (const auto& [id, key] : copies_->keys) changed_keys_.insert(id);
    return std::nullopt;
  }

  std::optional<Debt> debt_of(KeyId id, const Healing& healing) const {
    const Copies::Key& key = *copies_->keys.find(id);
    const std::vector<NodeId> replicas = ring_->replicas_of(id.value);
    std::optional<Debt> debt;
    for (const auto& [former, copy] : key.copies) {
      if (!healing.has(former) || std::ranges::count(replicas, former) > 0) continue;
      for (const NodeId replica : replicas) {
        if (!healing.has(replica) || key.on(replica).newest >= copy.newest) continue;
        if (!debt) {
          debt = {
              replica,
              Sentence("{} is a replica of key {}, but lacks {}, which the former replica {} has",
                       replica, id, copy.newest, former),
              0};
        }
        ++debt->amount;
      }
    }
    return debt;
  }

  Group store_;
  const Copies* copies_ = nullptr;
  const Rings* rings_ = nullptr;
  bool has_changed_ = false;
  bool is_ring_outdated_ = false;
  std::optional<MemberRing> ring_;
  std::optional<Debt> ring_debt_;
  std::set<KeyId> changed_keys_;
  std::map<KeyId, Debt> key_debts_;
  std::uint64_t missing_copies_ = 0;  // This is the sum over key_debts_.
};

const RegisterCheck<KeysHandedOver> keys_handed_over_check({
    .name = "keys_handed_over",
    .summary = "After the healing, all healed nodes of a quorum store have one ring, and the "
               "replicas of a key have all that its former replicas held.",
    .source = "DeCandia et al. 2007 (Dynamo), 4.8.1 and 4.9",
    .counts_decisions = true,
});

constexpr MetricInfo divergent_keys{
    "divergent_keys", MetricUnit::count,
    "Keys whose replicas do not all hold the same versions at the end."};

class DivergenceMeter final : public Meter {
 public:
  explicit DivergenceMeter(std::span<const Group> groups) {
    std::ranges::copy_if(groups, std::back_inserter(stores_), is_quorum_store);
  }

  void subscribe(Subscriptions& to) override {
    copies_ = to.tracker<Copies>();
    rings_ = to.tracker<Rings>();
  }

  void report(MetricValues& out, Time) override {
    std::uint64_t divergent = 0;
    for (const Group& store : stores_) {
      Membership latest;
      for (const NodeId node : store.nodes) latest.merge(rings_->of(node).membership);
      const MemberRing ring = Rings::ring_of(store, latest);
      for (const auto& [id, key] : copies_->keys) {
        const std::vector<NodeId> replicas = ring.replicas_of(id.value);
        bool differs = false;
        for (const NodeId node : replicas)
          differs |= key.on(node).siblings != key.on(replicas.front()).siblings;
        divergent += differs;
      }
    }
    out.set(divergent_keys, divergent);
  }

 private:
  std::vector<Group> stores_;
  const Copies* copies_ = nullptr;
  const Rings* rings_ = nullptr;
};

const RegisterMeter<DivergenceMeter> divergence_meter({"quorum_store"}, {divergent_keys});

}  // namespace
}  // namespace ballast::replication
