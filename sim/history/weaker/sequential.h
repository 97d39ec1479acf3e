// Sequential consistency (Lamport, "How to make a multiprocessor computer that correctly executes
// multiprocess programs", 1979): one order of all operations is legal for each object and respects
// each session's order. The property is not local, so all objects are searched together. The
// problem is NP-complete (Gibbons and Korach, "Testing shared memories", 1997).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/linearizability/object.h"
#include "sim/history/linearizability/search.h"
#include "sim/history/sequential_object.h"
#include "sim/history/weaker/causality.h"
#include "sim/history/weaker/consistency.h"
#include "sim/history/weaker/tuple_id.h"

namespace ballast::history {

// Numbers the states of objects and caches their transitions.
class ObjectStates {
 public:
  explicit ObjectStates(const History& history) : history_(history) {}
  StateIndex number(SequentialObject machine);
  // The result is missing if the operation is illegal in this state.
  StateIndex after(StateIndex state, OperationIndex operation);
  std::uint64_t bytes() const;

 private:
  const History& history_;
  ByIndex<StateIndex, SequentialObject> machines_;
  std::uint64_t machine_bytes_ = 0;
  ByIndex<StateIndex, StateIndex> next_with_same_fingerprint_;
  PairTable by_fingerprint_;
  PairTable transitions_;
};

// A legal order of a prefix of each session, which grows and shrinks at its end.
class Interleaving {
 public:
  using SessionIndex = Index<struct SessionTag>;

  // The arcs of `causality` constrain the order.
  Interleaving(const History& history, Model model, const ReadsFrom& reads,
               const Causality& causality);

  IndexRange<SessionIndex> sessions() const { return sessions_.indexes(); }
  // Returns the next operation of a session, unless all are in the order.
  OperationIndex head(SessionIndex session) const;
  // Returns the state of its object after a head, unless it cannot come next.
  StateIndex state_after(OperationIndex head);
  // Whether a head would replace a value that some other operation has yet to read.
  bool hides_unread_value(OperationIndex head) const;

  void append(OperationIndex head, StateIndex state_after);
  void shorten_to(std::size_t size);

  std::size_t size() const { return order_.size(); }
  bool is_complete() const { return missing_ == 0; }
  OperationList order() const;
  // Equal numbers mean the same prefixes of the sessions, and the same states.
  std::uint32_t number() { return identity_.number(); }
  std::uint64_t bytes() const;

 private:
  struct Session {
    OperationList operations;
    std::uint32_t placed = 0;
  };
  struct Operation {
    SessionIndex session;
    OperationList successors;
    std::uint32_t missing_predecessors = 0;
    std::uint32_t missing_readers = 0;
  };
  struct ObjectNow {
    StateIndex state;
    OperationIndex writer;  // The initial value has none.
  };
  struct Placed {
    OperationIndex operation;
    ObjectNow before;
  };

  // Counts the operations that have seen what this one has, and are not in the order. Returns null
  // if it is not known what it has seen.
  std::uint32_t* missing_readers_with(OperationIndex reader);
  void set_state(std::uint32_t object, ObjectNow now);

  const History& history_;
  const ReadsFrom& reads_;
  ObjectStates states_;
  ByIndex<SessionIndex, Session> sessions_;
  ByIndex<OperationIndex, Operation> operations_;
  std::vector<ObjectNow> objects_;
  std::vector<std::uint32_t> missing_readers_of_initial_;  // This has an entry for each object.
  std::vector<Placed> order_;
  std::size_t missing_ = 0;  // So many known operations are not in the order.
  TupleId identity_;
};

// Searches the interleavings of the sessions depth first. Of the rules in pruning.h it has
// `eager_reads`, `visited_configurations` and `stay_until_read`. Their arguments carry over, with
// the order of the sessions in the place of real time: a read takes effect as soon as it is legal
// and at the head of its session, and a write must wait while the value that it replaces has
// readers to come.
class SequentialSearch {
 public:
  SequentialSearch(const History& history, Model model, const ReadsFrom& reads,
                   const Causality& causality, Pruning pruning = {})
      : history_(history), pruning_(pruning), order_(history, model, reads, causality) {}

  // Visits up to `nodes` more configurations.
  SearchStatus run(std::uint64_t nodes, std::uint64_t bytes);
  std::uint64_t nodes() const { return nodes_; }
  OperationList order() const { return order_.order(); }  // REQUIRES the answer yes
  // These describe the longest order that was found: its length, and what could not follow it.
  std::size_t deepest() const { return deepest_; }
  OperationList stuck_heads() const { return deepest_heads_; }

 private:
  struct Branch {
    std::size_t placed = 0;
    // Its candidates reach from the first one to those of the next branch.
    std::size_t first_candidate = 0;
    std::size_t next_candidate = 0;
  };

  StateIndex state_if_allowed(OperationIndex head);
  void append_legal_reads();
  void arrive();
  void note_depth();
  bool is_first_visit();
  std::uint64_t bytes() const;

  const History& history_;
  Pruning pruning_;
  Interleaving order_;
  std::vector<bool> visited_;  // Its index is Interleaving::number().
  std::vector<Branch> branches_;
  OperationList candidates_;
  SearchStatus status_ = SearchStatus::running;
  std::uint64_t nodes_ = 0;
  std::size_t deepest_ = 0;
  OperationList deepest_heads_;
};

// Returns a minimal set of conflicting operations of a history that is not sequentially consistent.
// The other reads are dropped and the other updates made unknown. The set is larger if the limits
// run out.
OperationList sequential_core(const History& history, Model model, const SearchLimits& limits);

// Verifies an order independently of the search. Returns the first error, or an empty string if
// each known operation appears once, in session order, and is legal.
std::string refute_order(const History& history, Model model, const OperationList& order);

}  // namespace ballast::history
