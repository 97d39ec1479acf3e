#include <algorithm>
#include <vector>

#include "sim/check/memberships.h"
#include "sim/protocol/checking/duty.h"

namespace ballast {
namespace {

// A later command may undo the effect, so any membership counts that a node has stated since the
// command was issued. Transfers of the leadership have a check of their own.
class CommandTakesEffect final : public Duty {
 public:
  explicit CommandTakesEffect(const Group& group) : all_(Memberships::set_of(group.nodes)) {}

  void subscribe(Subscriptions& to) override {
    memberships_ = to.tracker<Memberships>();
    to.subscribe<CommandAnswered, Reconfigured, VotersChanged, Elected>(this);
  }
  void on(const Elected&, const StatedFact&) { has_voters_ = true; }
  void on(const Reconfigured&, const StatedFact& heard) { note_membership(heard); }
  void on(const VotersChanged&, const StatedFact& heard) { note_membership(heard); }
  void on(const CommandAnswered& command, const StatedFact& heard) {
    if (command.outcome != Outcome::ok || !changes_members(command.command)) return;
    any_accepted_ = true;
    bool done = fulfils(memberships_->of(heard.node), command);
    for (const auto& [at, membership] : stated_)
      done = done || (at >= command.issued && fulfils(membership, command));
    if (!done) open_.emplace_back(heard.node, command);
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
  void note_membership(const StatedFact& heard) {
    const Memberships::Stated membership = memberships_->of(heard.node);
    stated_.emplace_back(heard.at, membership);
    std::erase_if(open_, [&](const auto& each) { return fulfils(membership, each.second); });
  }

  bool fulfils(const Memberships::Stated& membership, const CommandAnswered& command) const {
    return membership.fulfils(command.command, command.value, all_);
  }

  std::uint64_t all_;
  Memberships* memberships_ = nullptr;
  bool has_voters_ = false;  // other groups give the commands another meaning
  bool any_accepted_ = false;
  std::vector<std::pair<Time, Memberships::Stated>> stated_;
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
