// The parts that the mutants of Paxos and of Fast Paxos share.
#pragma once

#include <variant>
#include <vector>

#include "algorithms/consensus/paxos/types.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::paxos {

// Algorithm P without its records of type Lost.
template <class P, class Lost>
struct NotPersisted final : Mutant<NotPersisted<P, Lost>, P> {
  using Mutant<NotPersisted, P>::Mutant;
  void persist(const typename P::Record& record, Step<P>& step) override {
    if (!std::holds_alternative<Lost>(record)) step.persist(record);
  }
};

inline std::vector<NodeId> voters_in_any_ballot(const std::vector<VoteHeard>& votes,
                                                std::int64_t value) {
  std::vector<NodeId> voters;
  for (const VoteHeard& heard : votes) {
    if (heard.vote.value == value) voters.push_back(heard.acceptor);
  }
  return voters;
}

}  // namespace ballast::paxos
