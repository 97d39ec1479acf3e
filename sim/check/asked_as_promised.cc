#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "sim/check/ballot_quorums.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// The condition of phase 2a. In Paxos.tla the value is that of the highest-numbered vote which some
// quorum of promises reports, or any if these report none. After a fast round the votes of the
// highest ballot may differ, and the rule is that of Figure 2 of Fast Paxos: a value that may have
// been chosen is the only one to ask for.
//
// votes_safe knows more than the proposer does, and accepts a value that happens to be safe. This
// check judges the proposer's step itself. An acceptor reports its last vote below the ballot,
// because after its promise it casts no lower vote.
class AskedAsPromised final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    quorums_ = to.tracker<BallotQuorums>();
    to.subscribe<Prepared, Promised, AcceptAsked, Accepted, SlotAsked, SlotAccepted, RoundOpened>(
        this);
  }

  void on(const Prepared& prepared, const StatedFact&) { prepared_.insert(prepared.ballot); }
  void on(const Promised& promised, const StatedFact& heard) {
    lift(promised_[heard.node], promised.ballot);
  }
  void on(const SlotAccepted& accepted, const StatedFact& heard) {
    lift(promised_[heard.node], accepted.ballot);
    keep(slots_[accepted.slot], {heard.node, accepted.ballot, accepted.value, heard.event});
  }
  void on(const SlotAsked& asked, const StatedFact& heard) {
    judge(asked.slot, asked.ballot, asked.value, heard);
  }
  // In uncoordinated recovery an acceptor opens a fast round that no node has prepared.
  void on(const RoundOpened& opened, const StatedFact& heard) {
    if (prepared_.contains(opened.ballot)) judge({}, opened.ballot, std::nullopt, heard);
  }

  // A single-decree algorithm uses slot 0.
  void on(const AcceptAsked& f, const StatedFact& heard) {
    on(SlotAsked{{}, f.ballot, f.value}, heard);
  }
  void on(const Accepted& f, const StatedFact& heard) {
    on(SlotAccepted{{}, f.ballot, f.value}, heard);
  }

  void settled(Slot first, Slot end) override { slots_.forget(first, end); }
  std::uint64_t bytes_held() const override { return slots_.bytes_held(200); }

 private:
  struct Vote {
    NodeId acceptor;
    Ballot ballot;
    ValueDigest value;
    EventId event;
  };
  using Votes = std::vector<Vote>;  // the last vote of each acceptor

  // The reports of the nodes that have promised the ballot: a vote, or that they have cast none.
  struct Reports {
    Votes votes;
    std::vector<NodeId> silent;
  };

  static void lift(Ballot& known, const Ballot& now) { known = std::max(known, now); }
  void keep(Votes& votes, const Vote& vote) const {
    if (votes.empty()) votes.reserve(quorums_->nodes().size());
    for (Vote& last : votes) {
      if (last.acceptor != vote.acceptor) continue;
      if (vote.ballot >= last.ballot) last = vote;
      return;
    }
    votes.push_back(vote);
  }

  // A fast round asks for any value: `asked` is empty then.
  void judge(Slot slot, const Ballot& ballot, std::optional<ValueDigest> asked,
             const StatedFact& heard) {
    const Votes& votes = slots_[slot];
    if (votes.empty()) return;
    std::vector<NodeId> promised;
    for (const NodeId node : quorums_->nodes()) {
      if (promised_[node] >= ballot) promised.push_back(node);
    }
    Reports reports;
    const Vote* highest = nullptr;
    for (const NodeId node : promised) {
      const auto last = std::find_if(votes.begin(), votes.end(),
                                     [&](const Vote& vote) { return vote.acceptor == node; });
      if (last == votes.end()) {
        reports.silent.push_back(node);
        continue;
      }
      // The ballot is over, and this acceptor's report is no longer known.
      if (last->ballot >= ballot) return;
      reports.votes.push_back(*last);
      if (highest == nullptr || last->ballot > highest->ballot) highest = &*last;
    }
    if (highest == nullptr) return;
    const auto no_vote = [](const Vote&) { return false; };
    if (asked ? allows(slot, *asked, reports) : is_enough(slot, reports, no_vote)) return;
    raise(heard,
          Sentence("{} asked for {}{} in ballot {} at {}, but what {} promised does not allow it: "
                   "{} had accepted {} in ballot {}",
                   heard.node, asked ? Sentence("{}", *asked) : "any value", for_slot(slot), ballot,
                   heard.at, promised, highest->acceptor, highest->value, highest->ballot),
          {highest->event});
  }

  // Whether the reports of some quorum allow the value. More reports of the highest ballot rule out
  // more values, so only the largest quorum for each highest ballot needs to be tried.
  bool allows(Slot slot, ValueDigest asked, Reports reports) const {
    while (is_enough(slot, reports, [](const Vote&) { return true; })) {
      if (reports.votes.empty()) return true;
      Ballot k;
      for (const Vote& report : reports.votes) lift(k, report.ballot);
      const bool is_reported = std::any_of(
          reports.votes.begin(), reports.votes.end(),
          [&](const Vote& report) { return report.ballot == k && report.value == asked; });
      const auto agrees = [&](const Vote& report) {
        return report.ballot < k || report.value == asked;
      };
      if (is_reported && is_enough(slot, reports, agrees)) return true;
      if (quorums_->is_fast(k) && !may_be_chosen_otherwise(slot, k, asked, reports)) return true;
      std::erase_if(reports.votes, [&](const Vote& report) { return report.ballot == k; });
    }
    return false;
  }

  // Whether the acceptors without a vote and those whose vote counts form a quorum.
  template <class Counts>
  bool is_enough(Slot slot, const Reports& reports, Counts counts) const {
    std::vector<NodeId> nodes = reports.silent;
    for (const Vote& report : reports.votes) {
      if (counts(report)) nodes.push_back(report.acceptor);
    }
    return !nodes.empty() && quorums_->prepare(slot, nodes);
  }

  // Whether another value satisfies O4 of Figure 2, or is the only value reported for ballot k.
  bool may_be_chosen_otherwise(Slot slot, const Ballot& k, ValueDigest asked,
                               const Reports& reports) const {
    std::vector<const Vote*> of_k;
    for (const Vote& report : reports.votes) {
      if (report.ballot == k) of_k.push_back(&report);
    }
    const bool alike = std::all_of(of_k.begin(), of_k.end(), [&](const Vote* vote) {
      return vote->value == of_k.front()->value;
    });
    if (alike) return of_k.front()->value != asked;
    return std::any_of(of_k.begin(), of_k.end(), [&](const Vote* w) {
      if (w->value == asked) return false;
      std::vector<NodeId> r;
      for (const NodeId node : quorums_->nodes()) {
        const auto is_from = [&](const Vote& vote) { return vote.acceptor == node; };
        const auto report = std::find_if(reports.votes.begin(), reports.votes.end(), is_from);
        const bool is_silent =
            std::find(reports.silent.begin(), reports.silent.end(), node) != reports.silent.end();
        const bool has_reported = is_silent || report != reports.votes.end();
        const bool is_for_w =
            !is_silent && has_reported && report->ballot == k && report->value == w->value;
        if (!has_reported || is_for_w) r.push_back(node);
      }
      return quorums_->choose(slot, k, r);
    });
  }

  BallotQuorums* quorums_ = nullptr;
  PerNode<Ballot> promised_;  // the highest ballot of any promise or vote
  std::set<Ballot> prepared_;
  SlotTable<Votes> slots_;
};

const RegisterCheck<AskedAsPromised> asked_as_promised_check({
    .name = "asked_as_promised",
    .summary = "A value is asked for only if the promises of a quorum allow it.",
    .source = "Lamport, Paxos.tla, Phase2a; Lamport, \"Fast Paxos\", 2006, Figure 2",
    .rank = 260,
});

}  // namespace
}  // namespace ballast
