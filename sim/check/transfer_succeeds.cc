#include <optional>
#include <utility>
#include <vector>

#include "sim/check/memberships.h"
#include "sim/protocol/checking/duty.h"

namespace ballast {
namespace {

// A single transfer may fail, because its target may lose the election. If all transfers of a
// run have failed, the operator repeats the command in the healed core, for each voter in turn. A
// target that wins only a later election has won by chance.
class TransferSucceeds final : public Duty {
 public:
  explicit TransferSucceeds(const Group& group) : nodes_(group.nodes) {}

  void subscribe(Subscriptions& to) override {
    memberships_ = to.tracker<Memberships>();
    to.subscribe<CommandAnswered, Campaigned, Elected>(this);
  }
  void on(const CommandAnswered& accepted, const StatedFact& heard) {
    if (accepted.outcome != Outcome::ok) return;
    const NodeId named{static_cast<std::uint32_t>(accepted.value)};
    if (accepted.command != Administration::transfer_leadership) {
      may_have_other_voters_ = true;
    } else if (named != heard.node && named != leader_ && accepted.issued != issued_) {
      issued_ = accepted.issued;
      target_ = named;
      campaigns_ = 0;
      ++accepted_;
    } else if (named == leader_ && elected_at_ >= accepted.issued && named != heard.node) {
      has_succeeded_ = true;  // the old leader has waited for the result before it answered
    }
  }
  void on(const Campaigned&, const StatedFact&) { ++campaigns_; }
  void on(const Elected& elected, const StatedFact& heard) {
    if (elected.term < term_) return;
    if (target_ && campaigns_ <= 1)
      has_succeeded_ |= *target_ ? *target_ == heard.node : leader_ != heard.node;
    target_.reset();
    term_ = elected.term;
    leader_ = heard.node;
    elected_at_ = heard.at;
  }

  bool begin(const Healing&) override {
    const bool knows_voters = !may_have_other_voters_ || memberships_->of(leader_).voters != 0;
    return std::exchange(accepted_, 0) > 0 && leader_ && knows_voters;
  }

  std::optional<Debt> debt(const Healing& healing) override {
    if (has_succeeded_ || (healing.clients_paused && accepted_ < enough)) return std::nullopt;
    std::vector<NodeId> targets = nodes_;
    std::erase_if(targets, [&](NodeId node) {
      return node == leader_ || !healing.has(node) || !memberships_->of(leader_).is_voter(node);
    });
    if (targets.empty()) return std::nullopt;
    return Debt{
        leader_,
        Sentence("leaders accepted {} transfers of the leadership, but no target won its election",
                 accepted_),
        1,
        Command{Operation::administer,
                static_cast<std::uint64_t>(Administration::transfer_leadership),
                targets[accepted_ % targets.size()].value}};
  }

 private:
  static constexpr std::uint64_t enough = 8;

  std::vector<NodeId> nodes_;
  Memberships* memberships_ = nullptr;
  Term term_;  // the highest with a leader
  NodeId leader_;
  Time elected_at_;
  std::optional<NodeId> target_;  // until the next leader; node 0 if the old one chooses
  Time issued_ = Time::max();     // the last command
  std::uint64_t campaigns_ = 0;   // since that command
  std::uint64_t accepted_ = 0;    // before the healing, and then since
  bool has_succeeded_ = false;
  bool may_have_other_voters_ = false;
};

const RegisterCheck<TransferSucceeds> transfer_succeeds_check({
    .name = "transfer_succeeds",
    .summary = "If leaders accept transfers of the leadership, one of them succeeds, after the "
               "healing at the latest.",
    .source = "Ongaro 2014, 3.10",
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
