#include "sim/history/linearizability/multi_rules.h"

#include <algorithm>

namespace ballast::history {
namespace {

bool is_known_read(const Access& access, const RecordedOperation& op) {
  return !access.is_write && access.value != nil && op.known();
}

}  // namespace

MultiRules::MultiRules(const History& history, const OperationList& operations)
    : values_(&history.values) {
  for (const OperationIndex index : operations) {
    const RecordedOperation& op = history.operations[index];
    for (const Access& each : accesses_of(op.argument, history.values)) {
      const RegisterIndex target(registers_.number(each.key));
      if (!is_known_read(each, op)) continue;
      const auto word = static_cast<std::uint64_t>(each.value);
      if (value_numbers_.insert(target, word, words_.fresh()) == words_.fresh())
        words_.add(each.value);
    }
  }
  initial_ = initial_state(history.initial_of(operations));
}

ValueIndex MultiRules::value_of(Word key, Word value) const {
  const ValueIndex found(
      value_numbers_.find(registers_.find(key), static_cast<std::uint64_t>(value)));
  return found.exists() ? found : unobserved_value;
}

// The pair with the key nil gives the default, so it comes first.
StateIndex MultiRules::initial_state(Word initial) {
  ValueTuples::Tuple state(registers_.size(), unobserved_value);
  for (const bool is_default : {true, false}) {
    for (const Word pair : values_->elements(initial)) {
      const std::vector<Word> both = values_->elements(pair);
      for (const RegisterIndex each : indexes<RegisterIndex>(state.size())) {
        const Word key = registers_.word(each);
        if (both[0] == (is_default ? nil : key)) state[each] = value_of(key, both[1]);
      }
    }
  }
  return states_.state_of(state);
}

bool MultiRules::is_unobserved(const RecordedOperation& op) const {
  return std::ranges::none_of(accesses_of(op.argument, *values_), [this](const Access& each) {
    return each.is_write && value_of(each.key, each.value) != unobserved_value;
  });
}

void MultiRules::prepare(const Object& object) {
  last_observed_ = ByIndex<ValueIndex, Position>(words_.size(), Position(0));
  for (const StepIndex step : object.steps.indexes()) {
    const RecordedOperation& op = object.operation(step);
    Accesses accesses;
    for (const Access& each : accesses_of(op.argument, *values_)) {
      if (!each.is_write && !is_known_read(each, op)) continue;
      const ValueIndex value = value_of(each.key, each.value);
      accesses.all.push_back({each.is_write, RegisterIndex(registers_.find(each.key)), value});
      if (each.is_write) {
        accesses.is_read_only = false;
      } else {
        last_observed_[value] = std::max(last_observed_[value], object.steps[step].returned);
      }
    }
    transactions_.add(std::move(accesses));
  }
}

StateIndex MultiRules::after(StepIndex step, StateIndex state) {
  ValueTuples::Tuple next = states_[state];
  for (const NumberedAccess& access : transactions_[step].all) {
    if (access.is_write) next[access.target] = access.value;
    if (next[access.target] != access.value) return {};
  }
  return is_read_only(step) ? state : states_.state_of(next);
}

Position MultiRules::useful_until(StepIndex step) const {
  Position last(0);
  for (const NumberedAccess& access : transactions_[step].all) {
    if (access.is_write) last = std::max(last, last_observed_[access.value]);
  }
  return last;
}

std::string MultiRules::say(StateIndex state) const {
  std::string text;
  for (const RegisterIndex each : indexes<RegisterIndex>(registers_.size())) {
    const ValueIndex value = states_[state][each];
    if (value == unobserved_value) continue;
    text += (text.empty() ? "" : ", ") + values_->plain(registers_.word(each)) + " = " +
            values_->say(words_[value]);
  }
  return text.empty() ? "values that nobody reads" : text;
}

}  // namespace ballast::history
