// Counts the votes for one decision, until a quorum has voted for one value in one ballot.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/fact_ids.h"

namespace ballast {

class VoteTally {
 public:
  struct Vote {
    NodeId acceptor;
    Ballot ballot;
    ValueDigest value;
    std::uint64_t attributes = 0;  // digest of anything else that is agreed on with the value
    EventId event;
  };

  // Adds a vote, and fills `alike` with all acceptors that have cast the same one. Returns false if
  // the vote is a duplicate or its value is already chosen.
  bool add(const Vote& vote, std::vector<NodeId>& alike);
  // Records that a quorum has cast this vote, and forgets the single votes.
  void choose(const Vote& vote);
  bool is_chosen(ValueDigest value, std::uint64_t attributes = 0) const {
    return chosen_ && value_ == value && attributes_ == attributes;
  }

  // "n1 accepted 7 in ballot 2.n1, n2 accepted 8 in ballot 3.n2", or "7 is chosen".
  Sentence words() const;
  // The events of the votes, except `now`.
  std::vector<EventId> witnesses(EventId now) const;

 private:
  std::vector<Vote> votes_;
  bool chosen_ = false;
  ValueDigest value_;
  std::uint64_t attributes_ = 0;
};

}  // namespace ballast
