// Decides special cases of linearizability without a search, in about O(n log n).
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/history/linearizability/object.h"
#include "sim/history/linearizability/search.h"

namespace ballast::history {

struct Direct {
  SearchStatus answer = SearchStatus::running;  // running: a search must decide
  OperationList witness;                        // if yes
  // For `no`: conflicting operations, if known. The failure often shows when the first returns.
  OperationList because;

  static Direct yes(OperationList order) { return {SearchStatus::yes, std::move(order), {}}; }
  static Direct no(OperationList because = {}) {
    return {SearchStatus::no, {}, std::move(because)};
  }
};

// Runs the algorithm below that fits the model.
Direct decide_directly(const History& history, Model model, const OperationList& operations);

// Registers with only reads and writes of distinct values; writes may be unknown (Gibbons and
// Korach, "Testing shared memories", 1997). The write and the reads of one value form a cluster. If
// its first return precedes its last call, the register must hold the value in between: a forward
// zone. Otherwise all its operations overlap in a backward zone. The history is linearizable if and
// only if no two forward zones overlap and no backward zone lies within a forward one.
Direct linearize_by_zones(const History& history, const OperationList& operations);

// Queues of distinct values; operations may be unknown (Henzinger, Sezgin and Vafeiadis,
// "Aspect-oriented linearizability proofs", 2013; Bouajjani, Emmi, Enea and Hamza, "On reducing
// linearizability to state reachability", 2015). Only four violations exist: a value is dequeued
// without an earlier enqueue, a value is dequeued twice, one value overtakes another, or a dequeue
// finds nothing while some value must be in the queue.
Direct linearize_queue(const History& history, const OperationList& operations);

// Locks whose operations are all known and sequential for each owner. An owner holds the lock at
// least from the return of its acquire to the call of its release, which orders the holders.
Direct linearize_lock(const History& history, Model model, const OperationList& operations);

// Consensus objects. If all answers agree on a value that was proposed before the first of them,
// that proposal goes first. Never answers no, which it leaves to the search.
Direct linearize_consensus(const History& history, const OperationList& operations);

// Counters. Two reads must differ by an amount between the smallest and the largest sum of the
// additions between them. Never answers yes: only a search can tell which sums are reachable.
Direct refute_counter(const History& history, const OperationList& operations);

// Counters that only rise, and whose answered additions return the new sum. The sums then give the
// only possible order of the answered operations, and unknown additions must fill the gaps between
// them. Sharing those out is NP-hard, so the search decides if some greedy attempts fail.
Direct linearize_rising_counter(const History& history, const OperationList& operations);

}  // namespace ballast::history
