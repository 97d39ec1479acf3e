#include <algorithm>

#include "sim/check/memberships.h"
#include "sim/protocol/checking/committed_log.h"
#include "sim/protocol/checking/duty.h"

namespace ballast {
namespace {

// A node of a log has caught up when it stores the entries, because a follower may learn of their
// commit only with the next entry. A node that executes slots must execute them.
class FollowerCatchesUp final : public Duty {
 public:
  explicit FollowerCatchesUp(const Group& group) : nodes_(group.nodes) {}

  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    commitments_ = to.tracker<Commitments>();
    memberships_ = to.tracker<Memberships>();
    to.subscribe<SnapshotInstalled, Executed, Checkpointed>(this);
  }
  void on(const SnapshotInstalled& fact, const StatedFact& heard) {
    installed_[heard.node] = fact.index;
  }
  void on(const Executed& fact, const StatedFact& heard) { execute(heard.node, fact.slot); }
  void on(const Checkpointed& fact, const StatedFact& heard) { execute(heard.node, fact.slot); }

  bool begin(const Healing& healing) override {
    std::erase_if(nodes_, [&](NodeId node) { return !healing.has(node); });
    for (const NodeId node : nodes_) {
      entry_ = std::max(entry_, commitments_->commit_index(node));
      slot_ = std::max(slot_, executed_[node]);
    }
    entry_ = std::min(entry_, committed().last_index());
    return nodes_.size() > 1 && (entry_ || slot_);
  }

  std::optional<Debt> debt(const Healing& healing) override {
    // The node that is furthest ahead knows best who is a member.
    const auto progress = [&](NodeId node) {
      return std::pair(commitments_->commit_index(node), executed_[node]);
    };
    const Memberships::Stated membership =
        memberships_->of(*std::max_element(nodes_.begin(), nodes_.end(), [&](NodeId a, NodeId b) {
          return progress(a) < progress(b);
        }));
    std::optional<Debt> all;
    for (const NodeId node : nodes_) {
      std::optional<Debt> own = membership.is_member(node) ? debt_of(node, healing) : std::nullopt;
      if (own && all) all->amount += own->amount;
      if (own && !all) all = std::move(own);
    }
    return all;
  }

 private:
  const ShadowLog& committed() const { return commitments_->known().log(); }
  void execute(NodeId node, Slot slot) { executed_[node] = std::max(executed_[node], slot); }

  std::optional<Debt> debt_of(NodeId node, const Healing& healing) {
    if (const Slot done = executed_[node]; !entry_ && done < slot_) {
      return Debt{node, Sentence("{} has not executed slot {}", node, slot_),
                  slot_.value - done.value};
    }
    const LogIndex last = logs_->of(node).last_index();
    const std::uint64_t missing = 1 + entry_.value - std::min(last, entry_).value;
    // Each snapshot brings a follower level for a moment, so only a further entry is a proof.
    if (last && last == installed_[node] &&
        (last < committed().last_index() || !healing.clients_paused)) {
      return Debt{node,
                  Sentence("{} has installed a snapshot up to entry {}, and gets no entry after it",
                           node, last),
                  missing};
    }
    if (std::max(installed_[node], commitments_->commit_index(node)) >= entry_ ||
        (last >= entry_ && logs_->stated_term(node, entry_) == committed().term_at(entry_))) {
      return std::nullopt;
    }
    return Debt{node, Sentence("{} still lacks the committed entry {}", node, entry_), missing};
  }

  std::vector<NodeId> nodes_;  // from begin() on, those of the core
  NodeLogs* logs_ = nullptr;
  Commitments* commitments_ = nullptr;
  Memberships* memberships_ = nullptr;
  PerNode<LogIndex> installed_;
  PerNode<Slot> executed_;  // the highest of any incarnation
  // The followers must reach these.
  LogIndex entry_;
  Slot slot_;
};

const RegisterCheck<FollowerCatchesUp> follower_catches_up_check({
    .name = "follower_catches_up",
    .summary = "After the healing, each healed member gets what is committed, and goes on from a "
               "snapshot to the log.",
    .source = "Ongaro and Ousterhout 2014, 5.3 and 7",
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
