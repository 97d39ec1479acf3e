#include <algorithm>
#include <vector>

#include "sim/check/committed_memberships.h"
#include "sim/protocol/checking/duty.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// A later command may undo the effect, so any membership counts that a node has stated since the
// command was issued. So does the last one that the answering node had stated before. Suppose that
// a leader is told to add n3, which is a voter already, and that its "ok" waits for the disk. A
// command to remove n3 may then change the membership before that answer has left, and yet both
// have been obeyed. The order of the two commands does not matter: until the removal is stated,
// nobody can know of it, so it may count as the later one.
//
// An outdated membership never counts, whichever node still has it. It is outdated if the group had
// committed a later one when the command was issued. So a deposed leader that has not heard of the
// removal of n3 must not confirm that n3 votes, and a follower that catches up excuses nobody.
//
// Transfers of the leadership have a check of their own.
class CommandTakesEffect final : public Duty {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    committed_ = to.tracker<CommittedMemberships, Reconfigured, VotersChanged>();
    to.subscribe<CommandAnswered, Reconfigured, VotersChanged, SnapshotInstalled, Elected>(this);
  }
  void on(const Elected&, const StatedFact&) { has_voters_ = true; }
  void on(const SnapshotInstalled&, const StatedFact& heard) { note_reset(heard.node, heard.at); }
  void crashed(NodeId node, Time at) override { note_reset(node, at); }
  void on(const Reconfigured& fact, const StatedFact& heard) { note_membership(fact, heard); }
  void on(const VotersChanged& fact, const StatedFact& heard) {
    note_membership({LogIndex{fact.from.value}, fact.voters}, heard);
  }
  void on(const CommandAnswered& command, const StatedFact& heard) {
    if (command.outcome != Outcome::ok || !changes_members(command.command)) return;
    any_accepted_ = true;
    if (!was_fulfilled(command, heard.node)) open_.emplace_back(heard.node, command);
  }

  bool begin(const Healing&) override { return has_voters_ && any_accepted_; }
  std::optional<Debt> debt(const Healing&) override {
    if (open_.empty()) return std::nullopt;
    const auto& [node, command] = open_.front();
    return Debt{node,
                Sentence("{} accepted the command {} of {}, but no membership has followed it",
                         node, command.command, command.issued),
                open_.size()};
  }

 private:
  using Membership = Memberships::Stated;
  struct Statement {
    Time at;
    std::optional<Membership> membership;  // There is none after a crash or a snapshot.
  };

  bool was_fulfilled(const CommandAnswered& command, NodeId answering) {
    std::optional<Membership> at_issue, at_answer;
    for (const auto& [at, membership] : of_node_[answering]) {
      if (at < command.issued) at_issue = membership;
      at_answer = membership;
    }
    return fulfils(at_issue, command) || fulfils(at_answer, command) ||
           std::ranges::any_of(stated_, [&](const Statement& each) {
             return each.at >= command.issued && follows(*each.membership, command);
           });
  }

  void note_reset(NodeId node, Time at) { of_node_[node].push_back({at, std::nullopt}); }

  void note_membership(const Reconfigured& fact, const StatedFact& heard) {
    const Membership membership{fact};
    stated_.push_back({heard.at, membership});
    of_node_[heard.node].push_back({heard.at, membership});
    std::erase_if(open_, [&](const auto& each) { return follows(membership, each.second); });
  }

  // If the group states no commits, any membership may be rolled back, and none is outdated.
  Membership committed_at_issue(const CommandAnswered& command) const {
    return committed_->states_commits() ? committed_->before(command.issued) : Membership{};
  }

  bool is_outdated(const Membership& membership, const CommandAnswered& command) const {
    return membership.index < committed_at_issue(command).index;
  }

  // Judges a membership that any node has stated after the issue.
  bool follows(const Membership& membership, const CommandAnswered& command) const {
    return !is_outdated(membership, command) &&
           membership.fulfils(command.command, command.value, all_);
  }

  // Judges what the answering node knew. The committed membership stands in for nothing, and for an
  // outdated one.
  bool fulfils(const std::optional<Membership>& known, const CommandAnswered& command) const {
    return follows(known && !is_outdated(*known, command) ? *known : committed_at_issue(command),
                   command);
  }

  std::uint64_t all_;
  CommittedMemberships* committed_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  // Both are in the order of time.
  std::vector<Statement> stated_;
  PerNode<std::vector<Statement>> of_node_;
  std::vector<std::pair<NodeId, CommandAnswered>> open_;
};

const RegisterCheck<CommandTakesEffect> command_takes_effect_check({
    .name = "command_takes_effect",
    .summary = "A change of membership that a node has confirmed to the operator takes place, "
               "after the healing at the latest.",
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
