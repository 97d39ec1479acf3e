#include <algorithm>
#include <vector>

#include "sim/check/memberships.h"
#include "sim/protocol/checking/duty.h"

namespace ballast {
namespace {

// A later command may undo the effect, so any membership counts that a node has stated since the
// command was issued. So does the membership with which the answering node worked at that time.
// Suppose that a leader is told to add n3, which is a voter already, and that its "ok" waits for
// the disk. A command to remove n3 may then change the membership before that answer has left, and
// yet both have been obeyed.
//
// Transfers of the leadership have a check of their own.
class CommandTakesEffect final : public Duty {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    memberships_ = to.tracker<Memberships>();
    to.subscribe<CommandAnswered, Reconfigured, VotersChanged, Elected>(this);
  }
  void on(const Elected&, const StatedFact& heard) {
    has_voters_ = true;
    note_membership(heard);  // A node that works with the whole group may never have stated it.
  }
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
  struct Statement {
    Time at;
    NodeId node;
    Memberships::Stated membership;
  };

  bool was_fulfilled(const CommandAnswered& command, NodeId answering) const {
    if (fulfils(memberships_->of(answering), command)) return true;
    for (auto each = stated_.rbegin(); each != stated_.rend(); ++each) {
      const bool is_fulfilled = fulfils(each->membership, command);
      if (each->at >= command.issued && is_fulfilled) return true;
      if (each->at < command.issued && each->node == answering) return is_fulfilled;
    }
    return false;
  }

  void note_membership(const StatedFact& heard) {
    const Memberships::Stated membership = memberships_->of(heard.node);
    stated_.push_back({heard.at, heard.node, membership});
    std::erase_if(open_, [&](const auto& each) { return fulfils(membership, each.second); });
  }

  bool fulfils(const Memberships::Stated& membership, const CommandAnswered& command) const {
    return membership.fulfils(command.command, command.value, all_);
  }

  std::uint64_t all_;
  Memberships* memberships_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  std::vector<Statement> stated_;  // in the order of time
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
