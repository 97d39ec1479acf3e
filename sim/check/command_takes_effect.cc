#include <algorithm>
#include <span>
#include <vector>

#include "sim/check/committed_memberships.h"
#include "sim/protocol/checking/duty.h"
#include "sim/protocol/checking/per_node.h"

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
class CommandTakesEffect final : public Duty {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    committed_ = to.tracker<CommittedMemberships, Reconfigured, VotersChanged>();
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
    Confirmation confirmation{command, heard.node, {}, memberships_->of(heard.node)};
    for (const Entry& each : of_node_[heard.node]) {
      if (each.at < command.issued) confirmation.known_at_issue = each;
    }
    open_.push_back(confirmation);
  }

  bool begin(const Healing&) override { return has_voters_ && any_accepted_; }
  std::optional<Debt> debt(const Healing&) override {
    std::erase_if(open_, [&](const Confirmation& each) {
      return committed_->is_certain() ? is_committed(each) : is_stated(each);
    });
    if (open_.empty()) return std::nullopt;
    const Confirmation& first = open_.front();
    return Debt{first.node,
                Sentence("{} accepted the command {} of {}, but no membership has followed it",
                         first.node, first.command.command, first.command.issued),
                open_.size()};
  }

 private:
  using Entry = CommittedMemberships::Entry;
  struct Confirmation {
    CommandAnswered command;
    NodeId node;  // It has answered, and has known the following memberships.
    Memberships::Stated known_at_issue;
    Memberships::Stated known_at_answer;
  };

  bool is_committed(const Confirmation& confirmed) const {
    const CommandAnswered& command = confirmed.command;
    const std::span<const Entry> later = since(command.issued, committed_->all());
    if (any_fulfils(later, command)) return true;
    const LogIndex known = confirmed.known_at_issue.index;
    const bool knew_of_change = known && std::ranges::count(later, known, &Entry::index) > 0;
    return !knew_of_change && fulfils(committed_->before(command.issued), command);
  }

  // If the commits are unknown, any membership may be the true one, and each node is believed.
  bool is_stated(const Confirmation& confirmed) const {
    const CommandAnswered& command = confirmed.command;
    return any_fulfils(since(command.issued, stated_), command) ||
           fulfils(confirmed.known_at_issue, command) ||
           fulfils(confirmed.known_at_answer, command);
  }

  static std::span<const Entry> since(Time start, std::span<const Entry> all) {
    return {std::ranges::lower_bound(all, start, {}, &Entry::at), all.end()};
  }

  bool any_fulfils(std::span<const Entry> memberships, const CommandAnswered& command) const {
    return std::ranges::any_of(memberships,
                               [&](const Entry& each) { return fulfils(each, command); });
  }

  bool fulfils(const Memberships::Stated& membership, const CommandAnswered& command) const {
    return membership.fulfils(command.command, command.value, all_);
  }

  void note_reset(NodeId node, Time at) { of_node_[node].push_back({{}, at}); }

  void note_membership(const StatedFact& heard) {
    stated_.push_back({memberships_->of(heard.node), heard.at});
    of_node_[heard.node].push_back(stated_.back());
  }

  std::uint64_t all_;
  CommittedMemberships* committed_ = nullptr;
  Memberships* memberships_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  std::vector<Entry> stated_;  // in the order of time
  // Also has the whole group wherever Memberships falls back to it without a statement.
  PerNode<std::vector<Entry>> of_node_;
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
