// Tracks which sets of acceptors are quorums, for the checks of ballots. Every node of the group
// counts as an acceptor.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "sim/check/voters.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

// " for slot 7", or nothing for slot 0, which stands for the decision of a single-decree algorithm.
inline Sentence for_slot(Slot slot) { return slot ? Sentence(" for slot {}", slot) : Sentence(); }

// The quorums are those of the group, with two exceptions: a slot whose voters were changed needs a
// majority of those voters, and a fast round needs a fast quorum.
class BallotQuorums final : public FactListener {
 public:
  explicit BallotQuorums(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override { to.subscribe<VotersChanged, RoundOpened>(this); }
  void on(const VotersChanged& changed, const StatedFact&) {
    configurations_.try_emplace(changed.from, changed.voters);
  }
  void on(const RoundOpened& opened, const StatedFact&) {
    fast_.emplace(opened.ballot, opened.quorum);
    least_fast_ = std::min(least_fast_, opened.quorum);
  }

  const std::vector<NodeId>& nodes() const { return group_.nodes; }
  bool is_fast(const Ballot& ballot) const { return fast_.contains(ballot); }

  // Whether equal votes of these nodes in this ballot choose a value.
  bool choose(Slot slot, const Ballot& ballot, const std::vector<NodeId>& nodes) const {
    if (!fast_.empty()) [[unlikely]] {
      const auto fast = fast_.find(ballot);
      if (fast != fast_.end()) return nodes.size() >= fast->second;
    }
    return choose(slot, nodes);
  }
  // The same for a ballot that was not opened as a fast round. A fast quorum counts too: a
  // coordinator that asks for one value in a fast round does not open it.
  bool choose(Slot slot, const std::vector<NodeId>& nodes) const {
    return nodes.size() >= least_fast_ || is_quorum(Phase::two, slot, nodes);
  }
  // Whether the promises of these nodes are enough to ask for a value.
  bool prepare(Slot slot, const std::vector<NodeId>& nodes) const {
    return nodes.size() >= least_fast_ || is_quorum(Phase::one, slot, nodes);
  }

 private:
  bool is_quorum(Phase phase, Slot slot, const std::vector<NodeId>& nodes) const {
    const auto later = configurations_.upper_bound(slot);
    if (later == configurations_.begin()) {
      const bool by_majority = std::holds_alternative<quorum::Majority>(group_.quorums);
      return by_majority ? nodes.size() >= majority(group_.nodes.size())
                         : group_.is_quorum(phase, nodes);
    }
    return has_majority(std::prev(later)->second, nodes);
  }

  Group group_;
  std::map<Slot, std::uint64_t> configurations_;  // the voters, by their first slot
  std::map<Ballot, std::uint32_t> fast_;          // the quorum size of each fast round
  std::uint32_t least_fast_ = ~std::uint32_t{0};
};

}  // namespace ballast
