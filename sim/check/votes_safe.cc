#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sim/base/sort.h"
#include "sim/check/ballot_quorums.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// Voting.tla says that a value v is safe at a ballot b if at every lower ballot c no other value
// is choosable: if no quorum can have voted for it at c or can still do so. An acceptor can still
// vote at c if it has not voted there and has not promised more than c. Both the votes cast and the
// promises given only ever exclude more, so a value found safe stays safe, until an acceptor votes
// below its own promise. Hence:
//   - a value is judged when it is first mentioned in a ballot, against all lower ballots in which
//     there are votes, and against those in which there are none yet;
//   - the walk down ends where the same value was found safe before, which covers the rest;
//   - quorums are of the voters of the slot, which are stated before any value is asked for;
//   - a vote below the voter's promise is held against every value found safe above it.
// In a fast round (RoundOpened) there are votes for several values, and it takes a fast quorum to
// choose one. A value without votes is choosable there only if so many are still free to vote, and
// then it is not known that nothing is choosable in a ballot without any votes either.
class VotesSafe final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    quorums_ = to.tracker<BallotQuorums>();
    to.subscribe<Promised, AcceptAsked, Accepted, SlotAsked, SlotAccepted>(this);
  }

  void on(const Promised& promised, const StatedFact& heard) {
    Ballot& highest = promised_[heard.node];
    highest = std::max(highest, promised.ballot);
  }
  void on(const SlotAsked& asked, const StatedFact& heard) {
    judge(asked.slot, asked.ballot, asked.value, "asked for", heard);
  }
  void on(const SlotAccepted& accepted, const StatedFact& heard) {
    judge(accepted.slot, accepted.ballot, accepted.value, "accepted", heard);
    cast_vote(accepted, heard);
  }

  // A single-decree algorithm uses slot 0.
  void on(const AcceptAsked& f, const StatedFact& heard) {
    on(SlotAsked{{}, f.ballot, f.value}, heard);
  }
  void on(const Accepted& f, const StatedFact& heard) {
    on(SlotAccepted{{}, f.ballot, f.value}, heard);
  }

  void settled(Slot first, Slot end) override { slots_.forget(first, end); }
  std::uint64_t bytes_held() const override { return slots_.bytes_held(400); }

 private:
  struct Vote {
    NodeId acceptor;
    ValueDigest value;
    EventId event;
  };
  // The first request or vote for a value in a ballot.
  struct Mention {
    const char* verb;
    Slot slot;
    EventId event;
    Time at;
    NodeId node;
  };
  using Proposal = std::pair<Ballot, ValueDigest>;
  // The votes and requests for one slot.
  struct Claims {
    std::map<Ballot, std::vector<Vote>> votes;
    std::map<Proposal, Mention> mentioned;  // found safe, or already reported
  };

  void judge(Slot slot, const Ballot& ballot, ValueDigest value, const char* verb,
             const StatedFact& heard) {
    const Mention mention{verb, slot, heard.event, heard.at, heard.node};
    Claims& claims = slots_[slot];
    const auto [known, is_new] = claims.mentioned.try_emplace({ballot, value}, mention);
    if (!is_new) return;

    // Ballots without votes, the highest of them just below this one.
    std::vector<NodeId> promised;
    std::vector<NodeId> others;
    for (const NodeId node : quorums_->nodes()) {
      (promised_[node] >= ballot ? promised : others).push_back(node);
    }
    if (ballot != Ballot{} && quorums_->choose(slot, others)) {
      const Sentence who = promised.empty()       ? "no acceptor has"
                           : promised.size() == 1 ? Sentence("only {} has", promised)
                                                  : Sentence("only {} have", promised);
      return raise(
          heard, "too_few_promises",
          Sentence("{}, but {} promised that ballot: another value can still be chosen below it",
                   claim({ballot, value}, mention), who));
    }
    for (auto lower = claims.votes.lower_bound(ballot); lower != claims.votes.begin();) {
      --lower;
      if (const Choosable other = choosable_other(slot, lower->first, lower->second, value)) {
        return report("unsafe_vote",
                      Sentence("{}, but {}", claim({ballot, value}, mention), other.sentence),
                      other.witnesses, heard);
      }
      if (claims.mentioned.contains({lower->first, value})) return;
    }
  }

  void cast_vote(const SlotAccepted& accepted, const StatedFact& heard) {
    Claims& claims = slots_[accepted.slot];
    std::vector<Vote>& votes = claims.votes[accepted.ballot];
    const Vote vote{heard.node, accepted.value, heard.event};
    const bool is_known = std::any_of(votes.begin(), votes.end(), [&](const Vote& other) {
      return other.acceptor == vote.acceptor && other.value == vote.value;
    });
    if (!is_known) votes.push_back(vote);
    Ballot& promised = promised_[heard.node];
    if (accepted.ballot >= promised) {
      promised = accepted.ballot;
      return;
    }
    const Proposal all_here{accepted.ballot, ValueDigest{~std::uint64_t{0}}};
    for (auto above = claims.mentioned.upper_bound(all_here); above != claims.mentioned.end();
         ++above) {
      const Choosable other =
          choosable_other(accepted.slot, accepted.ballot, votes, above->first.second);
      if (!other) continue;
      std::vector<EventId> witnesses = other.witnesses;
      witnesses.push_back(above->second.event);
      return report("made_unsafe_later",
                    Sentence("{}, but now {}", claim(above->first, above->second), other.sentence),
                    std::move(witnesses), heard);
    }
  }

  void report(std::string_view code, const Sentence& sentence, std::vector<EventId> witnesses,
              const StatedFact& heard) const {
    std::erase(witnesses, heard.event);
    std::stable_sort(witnesses.begin(), witnesses.end());
    raise(heard, code, sentence, std::move(witnesses));
  }

  // Evidence that another value may be chosen; empty if there is none.
  struct Choosable {
    Sentence sentence;
    std::vector<EventId> witnesses;
    explicit operator bool() const { return !sentence.empty(); }
  };

  Choosable choosable_other(Slot slot, const Ballot& ballot, const std::vector<Vote>& votes,
                            ValueDigest value) {
    std::vector<NodeId> free;  // can still vote in this ballot
    for (const NodeId node : quorums_->nodes()) {
      const bool has_voted = std::any_of(votes.begin(), votes.end(),
                                         [&](const Vote& vote) { return vote.acceptor == node; });
      if (!has_voted && promised_[node] <= ballot) free.push_back(node);
    }
    for (const Vote& candidate : votes) {
      if (candidate.value == value) continue;
      Choosable found;
      std::vector<NodeId> voters;
      for (const Vote& vote : votes) {
        if (vote.value != candidate.value) continue;
        voters.push_back(vote.acceptor);
        found.witnesses.push_back(vote.event);
      }
      sort_ascending(voters);
      const bool is_chosen = quorums_->choose(slot, ballot, voters);
      std::vector<NodeId> possible = voters;
      possible.insert(possible.end(), free.begin(), free.end());
      if (!quorums_->choose(slot, ballot, possible)) continue;
      found.sentence = Sentence("{} {} chosen in ballot {}: {} accepted it", candidate.value,
                                is_chosen ? "is" : "can still be", ballot, voters);
      if (!is_chosen) found.sentence += Sentence(", {} may yet", free);
      return found;
    }
    return {};
  }

  static Sentence claim(const Proposal& proposal, const Mention& mention) {
    return Sentence("{} {} {} in ballot {}{} at {}", mention.node, mention.verb, proposal.second,
                    proposal.first, for_slot(mention.slot), mention.at);
  }

  BallotQuorums* quorums_ = nullptr;
  PerNode<Ballot> promised_;  // the highest ballot of any promise or vote
  SlotTable<Claims> slots_;
};

const RegisterCheck<VotesSafe> votes_safe_check({
    .name = "votes_safe",
    .summary = "A value is accepted only where no other can be chosen in a lower ballot.",
    .source = "Lamport, Voting.tla",
    .rank = 230,
});

}  // namespace
}  // namespace ballast
