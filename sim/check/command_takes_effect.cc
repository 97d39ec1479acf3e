#include <algorithm>
#include <vector>

#include "sim/check/memberships.h"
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
// Transfers of the leadership have a check of their own.
class CommandTakesEffect final : public Duty {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    memberships_ = to.tracker<Memberships>();
    to.subscribe<CommandAnswered, Reconfigured, VotersChanged, SnapshotInstalled, Elected>(this);
  }
  void on(const Elected&, const StatedFact&) { has_voters_ = true; }
  void on(const SnapshotInstalled&, const StatedFact& heard) { note_reset(heard.node, heard.at); }
  void crashed(NodeId node, Time at) override { note_reset(node, at); }
  void on(const Reconfigured&, const StatedFact& heard) { note_membership(heard); }
  void on(const VotersChanged&, const StatedFact& heard) { note_membership(heard); }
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
  using Statements = std::vector<std::pair<Time, Memberships::Stated>>;  // in the order of time

  bool was_fulfilled(const CommandAnswered& command, NodeId answering) {
    Memberships::Stated at_issue;
    for (const auto& [at, membership] : of_node_[answering]) {
      if (at < command.issued) at_issue = membership;
    }
    return fulfils(at_issue, command) || fulfils(memberships_->of(answering), command) ||
           std::ranges::any_of(stated_, [&](const auto& each) {
             return each.first >= command.issued && fulfils(each.second, command);
           });
  }

  void note_reset(NodeId node, Time at) { of_node_[node].emplace_back(at, Memberships::Stated{}); }

  void note_membership(const StatedFact& heard) {
    const Memberships::Stated membership = memberships_->of(heard.node);
    stated_.emplace_back(heard.at, membership);
    of_node_[heard.node].emplace_back(heard.at, membership);
    std::erase_if(open_, [&](const auto& each) { return fulfils(membership, each.second); });
  }

  bool fulfils(const Memberships::Stated& membership, const CommandAnswered& command) const {
    return membership.fulfils(command.command, command.value, all_);
  }

  std::uint64_t all_;
  Memberships* memberships_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  Statements stated_;
  // Also has the whole group wherever Memberships falls back to it without a statement.
  PerNode<Statements> of_node_;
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
