#include <map>
#include <set>

#include "sim/check/ballot_quorums.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/slot_table.h"

namespace ballast {
namespace {

// OneValuePerBallot, for each slot.
class OneValuePerBallot final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<AcceptAsked, Accepted, SlotAsked, SlotAccepted, RoundOpened>(this);
  }

  void on(const RoundOpened& opened, const StatedFact&) { fast_rounds_.insert(opened.ballot); }
  void on(const SlotAsked& f, const StatedFact& heard) {
    judge(f.slot, f.ballot, {f.value, "asked for", heard.event, heard.at, heard.node}, heard);
  }
  void on(const SlotAccepted& f, const StatedFact& heard) {
    judge(f.slot, f.ballot, {f.value, "accepted", heard.event, heard.at, heard.node}, heard);
  }

  // A single-decree algorithm uses slot 0.
  void on(const AcceptAsked& f, const StatedFact& heard) {
    on(SlotAsked{{}, f.ballot, f.value}, heard);
  }
  void on(const Accepted& f, const StatedFact& heard) {
    on(SlotAccepted{{}, f.ballot, f.value}, heard);
  }

  void settled(Slot first, Slot end) override { first_.forget(first, end); }
  std::uint64_t bytes_held() const override { return first_.bytes_held(150); }

 private:
  // A request or a vote for a value.
  struct Mention {
    ValueDigest value;
    const char* verb;
    EventId event;
    Time at;
    NodeId node;
  };

  void judge(Slot slot, const Ballot& ballot, const Mention& mention, const StatedFact& heard) {
    if (fast_rounds_.contains(ballot)) return;
    const Mention& first = first_[slot].try_emplace(ballot, mention).first->second;
    if (first.value == mention.value) return;
    raise(heard,
          Sentence("two values in ballot {}{}: {}, {}", ballot, for_slot(slot), claim(first),
                   claim(mention)),
          {first.event});
  }
  static Sentence claim(const Mention& mention) {
    return {"{} {} {} at {}", mention.node, mention.verb, mention.value, mention.at};
  }

  std::set<Ballot> fast_rounds_;
  SlotTable<std::map<Ballot, Mention>> first_;
};

const RegisterCheck<OneValuePerBallot> one_value_per_ballot_check({
    .name = "one_value_per_ballot",
    .summary = "No two values are asked for or accepted in one ballot. In a fast round, that holds "
               "for each acceptor.",
    .source = "Lamport, Voting.tla",
    .rank = 210,
});

}  // namespace
}  // namespace ballast
