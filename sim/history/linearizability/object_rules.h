// The models of queues, locks, consensus and counters, for the search. model_rules.h documents the
// members, and pruning.h the rules.
#pragma once

#include <cstdint>
#include <string>

#include "sim/history/linearizability/model_rules.h"
#include "sim/history/table.h"

namespace ballast::history {

// Numbers the contents of a queue without copying them. The sequences that were enqueued since the
// queue was last empty form a tree. A state is a node of that tree, and the ancestor at the front.
class QueueStates {
 public:
  static constexpr StateIndex empty{0};

  StateIndex enqueued(StateIndex state, Word value);
  // These two REQUIRE a queue that is not empty.
  StateIndex dequeued(StateIndex state);
  Word front(StateIndex state) const { return nodes_[states_[state].front].value; }
  std::vector<Word> elements(StateIndex state) const;
  std::uint64_t bytes() const;

 private:
  using NodeIndex = Index<struct QueueNodeTag>;
  static constexpr NodeIndex root{0};
  struct Node {
    Word value = nil;
    NodeIndex parent = root;
    NodeIndex jump = root;  // This ancestor shortens the way to the front.
    std::uint32_t depth = 0;
  };
  struct Ends {
    NodeIndex back = root;
    NodeIndex front = root;
  };

  StateIndex state_of(Ends ends);
  NodeIndex ancestor(NodeIndex node, std::uint32_t depth) const;

  ByIndex<NodeIndex, Node> nodes_{1};
  PairTable children_;
  ByIndex<StateIndex, Ends> states_{1};
  PairTable state_numbers_;
};

class QueueRules : public DefaultRules {
 public:
  QueueRules(const History& history, const OperationList& operations);

  void prepare(const Object& object);
  StateIndex initial() const { return initial_; }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex step) const {
    return object_->operation(step).outcome == Observed::refused;
  }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const { return states_.bytes() + dequeued_.bytes(); }

  bool is_unobserved(const RecordedOperation& operation) const;
  Position urgency(StepIndex step, Position usual) const;

 private:
  const Object* object_ = nullptr;
  QueueStates states_;
  StateIndex initial_ = QueueStates::empty;
  WordTable dequeued_;
  std::vector<Position> last_dequeued_at_;  // This is in the order of `dequeued_`.
};

// A state is the holder and a token. A fenced lock keeps the last token after a release.
class LockRules : public DefaultRules {
 public:
  LockRules(const History& history, const OperationList& operations, bool is_fenced);

  void prepare(const Object& object);
  StateIndex initial() const { return initial_; }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex step) const {
    return object_->operation(step).outcome == Observed::refused;
  }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const {
    return owner_of_.bytes() + states_.bytes() + state_numbers_.bytes();
  }

 private:
  using OwnerIndex = Index<struct OwnerTag>;
  struct Grant {
    OwnerIndex owner;  // A free lock has none.
    Word token = nil;
  };
  StateIndex state_of(Grant grant);
  StateIndex after_acquire(StepIndex step, StateIndex state);
  StateIndex after_fenced_acquire(StepIndex step, StateIndex state);

  bool is_fenced_;
  const Object* object_ = nullptr;
  WordTable owners_;
  ByIndex<StepIndex, OwnerIndex> owner_of_;
  ByIndex<StateIndex, Grant> states_;
  PairTable state_numbers_;
  StateIndex initial_;
};

// A state is the decided value, or nil.
class ConsensusRules : public DefaultRules {
 public:
  ConsensusRules(const History& history, const OperationList& operations);

  void prepare(const Object& object) { object_ = &object; }
  StateIndex initial() const { return initial_; }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex) const { return false; }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const { return states_.bytes() + told_.bytes(); }

  bool is_unobserved(const RecordedOperation& operation) const {
    return told_.find(operation.argument) == WordTable::none;
  }
  bool commutes(StateIndex state, const OpenSteps&) const { return states_.word(state) != nil; }

 private:
  const Object* object_ = nullptr;
  WordTable told_;  // These are the answers of the known proposals.
  WordTable states_;
  StateIndex initial_;
};

// A state is a sum.
class CounterRules : public DefaultRules {
 public:
  CounterRules(const History& history, const OperationList& operations);

  void prepare(const Object& object);
  StateIndex initial() const { return unobserved.next(); }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex step) const {
    return object_->operation(step).action == Action::read;
  }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const { return sums_.bytes(); }

  bool is_unobserved(const RecordedOperation& operation) const {
    return operation.action == Action::read || operation.argument == 0;
  }
  Position useful_until(StepIndex) const { return last_observed_; }
  StateIndex merged(StateIndex state, Position position) const {
    return last_observed_ < position ? unobserved : state;
  }
  bool commutes(StateIndex, const OpenSteps& open) const;

 private:
  static constexpr StateIndex unobserved{0};
  Word sum_of(StateIndex state) const { return sums_.word(state - 1); }

  const Object* object_ = nullptr;
  WordTable sums_;
  Position last_observed_{0};  // This is the last return that tells the sum.
  bool additions_return_sums_ = false;
};

}  // namespace ballast::history
