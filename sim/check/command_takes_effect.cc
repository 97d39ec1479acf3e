#include <algorithm>
#include <span>
#include <vector>

#include "sim/check/committed_memberships.h"
#include "sim/protocol/checking/duty.h"

namespace ballast {
namespace {

// A confirmed command needs a committed membership that is what it asks for: the one that was in
// force at its issue, or any later one, because the next command may undo the effect. What a single
// node believes does not count. So a deposed leader that has not heard of the removal of n3 must
// not confirm that n3 votes, and a follower that catches up through old memberships excuses nobody.
//
// Commands that overlap may count in either order. Suppose that n3 is a voter, and that one command
// adds it while another removes it. Both may be confirmed, and n3 may be gone in the end. That is
// wrong only if the confirming node had stated the removal before the addition was issued.
//
// Transfers of the leadership have a check of their own.
class CommandTakesEffect final : public Duty, public CommandJudge {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    committed_ = to.tracker<CommittedMemberships, Reconfigured, VotersChanged>();
    memberships_ = to.tracker<Memberships>();
    to.subscribe<CommandAnswered, Reconfigured, VotersChanged, Elected>(this);
  }
  void on(const Elected&, const StatedFact&) { has_voters_ = true; }
  void on(const Reconfigured&, const StatedFact& heard) { note_membership(heard); }
  void on(const VotersChanged&, const StatedFact& heard) { note_membership(heard); }
  void on(const CommandAnswered& command, const StatedFact& heard) {
    if (command.outcome != Outcome::ok || !changes_members(command.command)) return;
    any_accepted_ = true;
    open_.push_back({command, heard.node, memberships_->of(heard.node)});
  }

  bool begin(const Healing&) override { return has_voters_ && any_accepted_; }
  std::optional<Debt> debt(const Healing&) override {
    std::erase_if(open_, [&](const Confirmation& each) { return has_taken_effect(each); });
    if (open_.empty()) return std::nullopt;
    const Confirmation& first = open_.front();
    return Debt{first.node,
                Sentence("{} accepted the command {} of {}, but no membership has followed it",
                         first.node, first.command.command, first.command.issued),
                open_.size()};
  }

  bool lacks_effect(const CommandAnswered& command) const override {
    return has_voters_ && std::ranges::any_of(open_, [&](const Confirmation& each) {
             return digest(each.command) == digest(command) && !has_taken_effect(each);
           });
  }

 private:
  using Entry = CommittedMemberships::Entry;
  struct Confirmation {
    CommandAnswered command;
    NodeId node;  // It has answered.
    Memberships::Stated known_at_answer;
  };

  bool has_taken_effect(const Confirmation& confirmed) const {
    return committed_->is_certain() ? is_committed(confirmed) : is_stated(confirmed);
  }

  bool is_committed(const Confirmation& confirmed) const {
    const CommandAnswered& command = confirmed.command;
    return any_later_fulfils(committed_->all(), command) ||
           (fulfils(committed_->before(command.issued), command) &&
            !committed_->was_ahead(confirmed.node, command.issued));
  }

  // If the commits are unknown, any membership may be the true one, and each node is believed.
  bool is_stated(const Confirmation& confirmed) const {
    const CommandAnswered& command = confirmed.command;
    return any_later_fulfils(stated_, command) ||
           fulfils(committed_->used_before(command.issued, confirmed.node), command) ||
           fulfils(confirmed.known_at_answer, command);
  }

  bool any_later_fulfils(std::span<const Entry> memberships, const CommandAnswered& command) const {
    return std::ranges::any_of(CommittedMemberships::since(command.issued, memberships),
                               [&](const Entry& each) { return fulfils(each, command); });
  }

  bool fulfils(const Memberships::Stated& membership, const CommandAnswered& command) const {
    return membership.fulfils(command.command, command.value, all_);
  }

  void note_membership(const StatedFact& heard) {
    stated_.push_back({memberships_->of(heard.node), heard.at});
  }

  std::uint64_t all_;
  CommittedMemberships* committed_ = nullptr;
  Memberships* memberships_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  std::vector<Entry> stated_;  // in the order of time
  std::vector<Confirmation> open_;
};

const RegisterCheck<CommandTakesEffect> command_takes_effect_check({
    .name = "command_takes_effect",
    .summary = "A change of membership that a node has confirmed to the operator takes place, "
               "after the healing at the latest.",
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
