#include <vector>

#include "sim/check/ballot_quorums.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/slot_table.h"
#include "sim/protocol/checking/vote_tally.h"

namespace ballast {
namespace {

// A value is chosen at a ballot if a quorum has voted for it there (ChosenAt). An acceptor states
// its vote before it sends it, so this check has heard every vote that the deciding node has.
class DecidedByQuorum final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    quorums_ = to.tracker<BallotQuorums>();
    to.subscribe<Prepared, Accepted, SlotAccepted, Decided>(this);
  }

  void on(const Prepared&, const StatedFact&) { has_ballots_ = true; }
  void on(const Accepted& accepted, const StatedFact& heard) {
    count({}, {heard.node, accepted.ballot, accepted.value, 0, heard.event});
  }
  void on(const SlotAccepted& accepted, const StatedFact& heard) {
    by_slot_ = true;
    count(accepted.slot, {heard.node, accepted.ballot, accepted.value, 0, heard.event});
  }
  void on(const Decided& decided, const StatedFact& heard) {
    if (has_ballots_) judge(decided, heard);
  }

  void settled(Slot first, Slot end) override { slots_.forget(first, end); }
  std::uint64_t bytes_held() const override { return slots_.bytes_held(48); }

 private:
  void count(Slot slot, const VoteTally::Vote& vote) {
    VoteTally& tally = slots_[slot];
    if (tally.add(vote, alike_) && quorums_->choose(slot, vote.ballot, alike_)) tally.choose(vote);
  }

  [[gnu::noinline]] void judge(const Decided& decided, const StatedFact& heard) {
    const Slot slot = by_slot_ ? decided.slot : Slot{};
    const VoteTally& tally = slots_[slot];
    if (tally.is_chosen(decided.value) || slots_.may_have_forgotten(slot)) return;
    raise(heard,
          Sentence("{} decided {}{} at {}, but no quorum has accepted that in one ballot: {}",
                   heard.node, decided.value, for_slot(slot), heard.at, tally.words()),
          tally.witnesses(heard.event));
  }

  BallotQuorums* quorums_ = nullptr;
  bool has_ballots_ = false;  // algorithms without ballots have checks of their own
  bool by_slot_ = false;
  SlotTable<VoteTally> slots_;
  std::vector<NodeId> alike_;  // scratch
};

const RegisterCheck<DecidedByQuorum> decided_by_quorum_check({
    .name = "decided_by_quorum",
    .summary = "A value is decided only if a quorum has voted for it in one ballot.",
    .source = "Lamport, Voting.tla, ChosenAt",
    .rank = 270,
});

}  // namespace
}  // namespace ballast
