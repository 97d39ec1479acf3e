// The model of registers that transactions access together, for the search. model_rules.h documents
// the members, and pruning.h the rules.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/linearizability/model_rules.h"
#include "sim/history/linearizability/value_tuples.h"
#include "sim/history/table.h"

namespace ballast::history {

// A state has a value for each register. Equal values of two registers have different indexes.
class MultiRules : public DefaultRules {
 public:
  MultiRules(const History& history, const OperationList& operations);

  void prepare(const Object& object);
  StateIndex initial() const { return initial_; }
  StateIndex after(StepIndex step, StateIndex state);
  bool is_read_only(StepIndex step) const { return transactions_[step].is_read_only; }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const { return states_.bytes(); }

  bool is_unobserved(const RecordedOperation& operation) const;
  Position useful_until(StepIndex step) const;
  StateIndex merged(StateIndex state, Position position) {
    return states_.merged(state, last_observed_, position);
  }

 private:
  using RegisterIndex = Index<struct RegisterTag>;
  struct NumberedAccess {
    bool is_write = false;
    RegisterIndex target;
    ValueIndex value;
  };
  struct Accesses {
    std::vector<NumberedAccess> all;  // This lacks the reads whose results are not known.
    bool is_read_only = true;
  };

  ValueIndex value_of(Word key, Word value) const;
  StateIndex initial_state(Word initial);

  const Values* values_;
  WordTable registers_;
  PairTable value_numbers_;  // Its keys are a register and a word.
  ByIndex<ValueIndex, Word> words_{1, nil};
  ByIndex<ValueIndex, Position> last_observed_;
  ByIndex<StepIndex, Accesses> transactions_;
  ValueTuples states_;
  StateIndex initial_;
};

}  // namespace ballast::history
