// Says which value was chosen, in a run of any algorithm that states the shared facts.
#include <algorithm>
#include <map>
#include <optional>

#include "sim/base/text.h"
#include "sim/check/ballot_quorums.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Maps a node to the index of its group.
PerNode<std::size_t> group_indices(std::span<const Group> groups) {
  PerNode<std::size_t> indices;
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (const NodeId node : groups[g].nodes) indices[node] = g;
  }
  return indices;
}

// Follows single-decree consensus. A value is chosen once a quorum has accepted it in one ballot.
class ChoiceNarrator final : public Narrator {
 public:
  explicit ChoiceNarrator(std::span<const Group> groups) : group_of_(group_indices(groups)) {
    for (const Group& group : groups) decrees_.push_back({BallotQuorums(group)});
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<RoundOpened, Accepted, Invoked, Decided>(this);
  }
  void on(const RoundOpened& opened, const StatedFact& heard) {
    decree_of(heard).quorums.on(opened, heard);
  }
  void on(const Invoked& invoked, const StatedFact&) {
    has_proposals_ |= invoked.operation == Operation::propose;
  }
  // An algorithm that states no votes is taken at its word.
  void on(const Decided& decided, const StatedFact& heard) {
    Decree& decree = decree_of(heard);
    if (!has_proposals_ || !decree.votes.empty() || !decree.choice.empty()) return;
    decree.choice = Sentence("{} was the first to decide, at {}, for the value {}", heard.node,
                             heard.at, decided.value);
  }
  void on(const Accepted& vote, const StatedFact& heard) {
    Decree& decree = decree_of(heard);
    if (decree.chosen.size() > 1 || std::ranges::count(decree.chosen, vote.value) > 0) return;
    std::vector<NodeId>& voters = decree.votes[{vote.ballot, vote.value.value}];
    const auto place = std::ranges::lower_bound(voters, heard.node);
    if (place == voters.end() || *place != heard.node) voters.insert(place, heard.node);
    if (!decree.quorums.choose(Slot{}, vote.ballot, voters)) return;
    if (decree.chosen.empty()) {
      decree.first_voters = voters;
      decree.is_first_ballot_fast = decree.quorums.is_fast(vote.ballot);
    }
    decree.chosen.push_back(vote.value);
    decree.choice += Sentence(
        "{} value {} was chosen at {}, in {} {}, by the votes of {}",
        decree.chosen.size() == 1 ? "The" : "; then the other", vote.value, heard.at,
        decree.quorums.is_fast(vote.ballot) ? "the fast ballot" : "ballot", vote.ballot, voters);
  }

  void tell(Findings& findings, Time) const override {
    for (const Decree& decree : decrees_) {
      if (!decree.chosen.empty()) {
        findings.add("value_chosen", decree.choice)
            .with("chosen", decree.chosen)
            .with("voters", findings.names_of(decree.first_voters))
            .with("fast", decree.is_first_ballot_fast);
      } else if (!decree.choice.empty()) {
        findings.add("first_decision", decree.choice);
      } else if (!decree.votes.empty()) {
        findings.add("no_value_chosen", "No value was chosen: no quorum voted alike in one ballot");
      }
    }
  }

 private:
  struct Decree {
    BallotQuorums quorums;
    std::map<std::pair<Ballot, std::uint64_t>, std::vector<NodeId>> votes = {};
    std::vector<ValueDigest> chosen = {};  // a second one is a bug
    Sentence choice = {};
    // These two describe the ballot that chose the first value.
    std::vector<NodeId> first_voters = {};
    bool is_first_ballot_fast = false;
  };
  Decree& decree_of(const StatedFact& heard) { return decrees_[group_of_[heard.node]]; }

  PerNode<std::size_t> group_of_;
  std::vector<Decree> decrees_;  // by group
  bool has_proposals_ = false;
};
const RegisterNarrator<ChoiceNarrator> choice_narrator("choice", {});

}  // namespace
}  // namespace ballast
