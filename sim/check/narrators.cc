// Says which value was chosen and which votes were split, in a run of any algorithm that states the
// shared facts.
#include <algorithm>
#include <map>
#include <optional>

#include "sim/base/text.h"
#include "sim/check/ballot_quorums.h"
#include "sim/check/voters.h"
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

// A vote is split if nobody wins the term, although the votes of several candidates together are a
// quorum. Too few votes, as in the minority of a partition, are therefore no split vote.
class SplitVoteNarrator final : public Narrator {
 public:
  explicit SplitVoteNarrator(std::span<const Group> groups)
      : group_of_(group_indices(groups)), voters_(groups.begin(), groups.end()) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<VoteGranted, Elected, Reconfigured, SnapshotInstalled>(this);
  }
  void on(const Reconfigured&, const StatedFact& heard) { voters_of(heard.node).hear(heard); }
  void on(const SnapshotInstalled&, const StatedFact& heard) { voters_of(heard.node).hear(heard); }
  void on(const Elected& elected, const StatedFact& heard) {
    terms_[{group_of_[heard.node], elected.term}].has_winner = true;
  }
  void on(const VoteGranted& vote, const StatedFact& heard) {
    const Voters& voters = voters_of(heard.node);
    if (std::ranges::count(voters.members(), vote.candidate) == 0) return;  // A program may err.
    TermVotes& term = terms_[{group_of_[heard.node], vote.term}];
    if (std::ranges::count(term.voters, heard.node) > 0) return;
    if (term.voters.empty()) term.began = heard.at;
    std::vector<NodeId>& supporters = term.supporters[vote.candidate];
    for (std::vector<NodeId>* nodes : {&term.voters, &supporters})
      nodes->insert(std::ranges::lower_bound(*nodes, heard.node), heard.node);
    term.has_winner |= voters.is_quorum(Phase::one, supporters, vote.candidate);
    term.has_quorum_voted |= voters.is_quorum(Phase::one, term.voters, vote.candidate);
  }

  void tell(Findings& findings, Time) const override {
    std::vector<const Terms::value_type*> splits;
    for (const auto& each : terms_) {
      if (is_split(each)) splits.push_back(&each);
    }
    if (splits.empty()) return;
    const auto& [key, first] =
        *std::ranges::min(splits, {}, [](auto* each) { return each->second.began; });
    std::vector<NodeId> candidates;
    std::vector<std::size_t> votes;
    std::string score;
    for (const auto& [candidate, supporters] : first.supporters) {
      candidates.push_back(candidate);
      votes.push_back(supporters.size());
      score = joined({score, std::to_string(supporters.size())}, ":");
    }
    Sentence words("The vote of term {}, begun at {}, was split {} between {}, so nobody won",
                   key.second, first.began, score, candidates);
    if (splits.size() > 1)
      words += Sentence("; {} ended likewise", counted(splits.size() - 1, "more term"));
    findings.add("split_vote", words)
        .with("term", key.second)
        .with("candidates", findings.names_of(candidates))
        .with("votes", votes)
        .with("terms", splits.size());
  }

 private:
  struct TermVotes {
    Time began;
    std::vector<NodeId> voters;
    std::map<NodeId, std::vector<NodeId>> supporters;  // The key is the candidate.
    bool has_winner = false;  // The winner need not have heard of its votes.
    bool has_quorum_voted = false;
  };
  // The key is the index of a group, and one of its terms.
  using Terms = std::map<std::pair<std::size_t, Term>, TermVotes>;

  Voters& voters_of(NodeId node) { return voters_[group_of_[node]]; }

  // The last term of a run may still be won, unless every node has voted.
  bool is_split(const Terms::value_type& term) const {
    const auto& [key, votes] = term;
    const auto next = terms_.upper_bound(key);
    const bool is_over = (next != terms_.end() && next->first.first == key.first) ||
                         votes.voters.size() == voters_[key.first].members().size();
    return is_over && votes.has_quorum_voted && !votes.has_winner;
  }

  PerNode<std::size_t> group_of_;
  std::vector<Voters> voters_;  // There is one for each group.
  Terms terms_;
};
const RegisterNarrator<SplitVoteNarrator> split_vote_narrator("split_votes", {});

}  // namespace
}  // namespace ballast
