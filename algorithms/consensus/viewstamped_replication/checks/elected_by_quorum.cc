#include <algorithm>
#include <map>
#include <vector>

#include "algorithms/consensus/viewstamped_replication/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// A replica that begins a view change votes for the primary of the new view.
class ElectedByQuorum final : public Checker {
 public:
  explicit ElectedByQuorum(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<ViewChangeBegun, ViewEntered, Elected>(this);
  }

  void on(const ViewChangeBegun& begun, const StatedFact& heard) {
    votes_[begun.view].try_emplace(heard.node, heard.event);
  }
  void on(const ViewEntered&, const StatedFact&) { has_views_ = true; }

  void on(const Elected& elected, const StatedFact& heard) {
    // Other algorithms state Elected too, and the first view needs no view change.
    if (votes_.empty() || (has_views_ && elected.term == Term{1})) return;
    std::vector<NodeId> voters;
    std::vector<EventId> witnesses;
    for (const auto& [voter, event] : votes_[elected.term]) {
      voters.push_back(voter);
      if (event != heard.event) witnesses.push_back(event);
    }
    if (group_.is_quorum(Phase::one, voters)) return;
    std::stable_sort(witnesses.begin(), witnesses.end());
    raise(heard,
          Sentence("{} became leader of term {} at {}, but {} voted for it in that term, which is "
                   "no quorum",
                   heard.node, elected.term, heard.at,
                   voters.empty() ? "nobody" : Sentence("only {}", voters)),
          witnesses);
  }

 private:
  Group group_;
  bool has_views_ = false;
  std::map<Term, std::map<NodeId, EventId>> votes_;  // by view and voter
};

const ExtendCheck<ElectedByQuorum> elected_by_quorum_check("elected_by_quorum",
                                                           "viewstamped_replication");

}  // namespace
}  // namespace ballast
