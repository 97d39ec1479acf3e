// The model of a register whose reads may return any of its last few values, for the search of
// ../linearizability. model_rules.h there documents the members, and pruning.h the rules.
#pragma once

#include <cstdint>
#include <string>

#include "sim/history/linearizability/model_rules.h"
#include "sim/history/linearizability/value_tuples.h"
#include "sim/history/table.h"

namespace ballast::history {

// A state is the window of the last `versions` values, the newest first. A cas and a delete look
// only at the newest.
class StaleRules : public DefaultRules {
 public:
  StaleRules(const History& history, const OperationList& operations, std::size_t versions);

  void prepare(const Object& object);
  StateIndex initial() const { return initial_; }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex step) const { return !leaves(object_->operation(step)); }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const { return windows_.bytes() + words_.bytes(); }

  bool is_unobserved(const RecordedOperation& op) const {
    return op.action == Action::read ||
           (!has_refusals_ && value_of(left_by(op)) == unobserved_value);
  }
  StateIndex merged(StateIndex state, Position position) {
    return has_refusals_ ? state : windows_.merged(state, last_observed_, position);
  }
  // A register leaves a value here when it pushes that value out of the window.
  bool may_leave(const Transition& move) const;

 private:
  ValueIndex value_of(Word word) const { return ValueIndex(words_.find(word) + 1); }

  const Object* object_ = nullptr;
  WordTable words_;  // These are the values that some operation observes.
  ValueTuples windows_;
  StateIndex initial_;
  ByIndex<ValueIndex, Position> last_observed_;
  ByIndex<ValueIndex, Position> last_called_;  // No later call needs the value.
  ByIndex<ValueIndex, std::uint32_t> times_written_;
  bool has_refusals_ = false;
};

}  // namespace ballast::history
