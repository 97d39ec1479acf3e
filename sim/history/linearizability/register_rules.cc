#include "sim/history/linearizability/register_rules.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/sort.h"

namespace ballast::history {

RegisterRules::RegisterRules(const History& history, const OperationList& operations)
    : initial_(history.initial_of(operations)), observed_(history.values) {
  for (const OperationIndex index : operations) {
    const RecordedOperation& operation = history.operations[index];
    has_appends_ |= operation.action == Action::append;
    only_grows_ &= operation.action == Action::append || operation.action == Action::read;
    rules_values_out_ |= rules_out(operation);
  }
  for (const OperationIndex index : operations) {
    const RecordedOperation& operation = history.operations[index];
    if (looks(operation) || rules_out(operation) || operation.action == Action::cas)
      observed_.add(seen_by(operation), has_appends_);
  }
}

bool RegisterRules::is_unobserved(const RecordedOperation& operation) const {
  if (operation.action == Action::read) return true;
  if (rules_values_out_) return false;
  if (operation.action == Action::append)
    return observed_.last_element_of(operation.argument) == ObservedValues::unobserved_element;
  return observed_.state_of(left_by(operation)) == unobserved;
}

RegisterRules::Effect RegisterRules::effect_of(const RecordedOperation& operation) const {
  Effect effect;
  if (rules_out(operation)) {
    effect.rules_out = observed_.state_of(seen_by(operation));
  } else if (looks(operation) || operation.action == Action::cas) {
    effect.needs = observed_.state_of(seen_by(operation));
  }
  SIM_ASSERT(
      operation.outcome != Observed::refused || effect.needs.exists() || effect.rules_out.exists(),
      "only a cas or a delete can be refused");
  SIM_ASSERT(effect.needs != unobserved && effect.rules_out != unobserved,
             "each value that an operation compares with has a state of its own");
  if (leaves(operation)) effect.leaves = observed_.state_of(left_by(operation));
  if (operation.action == Action::append) effect.appends = operation.argument;
  effect.is_read_only = operation.action == Action::read || operation.outcome == Observed::refused;
  effect.overwrites = effect.leaves.exists() && operation.action != Action::cas;
  return effect;
}

void RegisterRules::prepare(const Object& object) {
  object_ = &object;
  states_ = ByIndex<StateIndex, StateUse>(observed_.states());
  states_[unobserved].last_observed = {};
  effects_.reserve(object.steps.size());
  for (const StepIndex step : object.steps.indexes()) {
    effects_.add(effect_of(object.operation(step)));
    note_use_by(step);
  }
  find_states_that_cannot_come_back();
  if (!has_appends_) return;
  observe_prefixes();
  if (only_grows_) index_ = AppendIndex::of(object, observed_, initial_);
}

void RegisterRules::note_use_by(StepIndex step) {
  const Effect& effect = effects_[step];
  const ObjectStep& times = object_->steps[step];
  const StateIndex state = effect.needs.exists() ? effect.needs : effect.rules_out;
  if (!state.exists()) return;
  StateUse& use = states_[state];
  use.last_observed = std::max(use.last_observed, times.returned);
  if (!times.known() || !effect.needs.exists()) return;
  use.last_called = std::max(use.last_called, times.called);
  if (effect.is_read_only) last_read_called_ = std::max(last_read_called_, times.called);
  if (effect.leaves.exists() && effect.leaves != state) use.replaced_by = step;
}

// Counts the ways into each state. Being the initial value is one, and for a list, so is each
// append of its last element.
void RegisterRules::find_states_that_cannot_come_back() {
  ByIndex<StateIndex, std::uint32_t> ways(observed_.states());
  ByIndex<ElementIndex, std::uint32_t> appends(observed_.elements());
  ++ways[initial()];
  for (const Effect& effect : effects_) {
    if (effect.appends != nil) ++appends[observed_.last_element_of(effect.appends)];
    if (effect.leaves.exists()) ++ways[effect.leaves];
  }
  for (const StateIndex state : observed_.observed()) {
    const Word value = observed_.value_of(state);
    if (ObservedValues::is_sequence(value))
      ways[state] += appends[observed_.last_element_of(value)];
    states_[state].can_come_back = ways[state] > 1;
  }
}

// A list stays observed for as long as any of its extensions does, and so does its last element.
void RegisterRules::observe_prefixes() {
  std::vector<StateIndex> latest_first;
  for (const StateIndex state : observed_.observed()) latest_first.push_back(state);
  sort_by(latest_first, [&](StateIndex state) { return never - states_[state].last_observed; });
  for (const StateIndex state : latest_first) {
    const Position until = states_[state].last_observed;
    for (Word list = observed_.value_of(state); ObservedValues::is_sequence(list);) {
      list = observed_.values().parent(list);
      Position& of_prefix = states_[observed_.state_of(list)].last_observed;
      if (of_prefix >= until) break;
      of_prefix = until;
    }
  }
  element_observed_until_ = ByIndex<ElementIndex, Position>(observed_.elements(), Position(0));
  for (const StateIndex state : observed_.observed()) {
    if (!ObservedValues::is_sequence(observed_.value_of(state))) continue;
    Position& until = element_observed_until_[observed_.last_element_of(observed_.value_of(state))];
    until = std::max(until, states_[state].last_observed);
  }
}

Position RegisterRules::useful_until(StepIndex step) const {
  const Effect& effect = effects_[step];
  if (rules_values_out_) return {};
  if (effect.appends != nil)
    return element_observed_until_[observed_.last_element_of(effect.appends)];
  const bool is_observed = effect.leaves.exists() && effect.leaves != unobserved;
  return is_observed ? states_[effect.leaves].last_observed : Position(0);
}

bool RegisterRules::is_in_demand(StateIndex state, const OpenSteps& open) const {
  if (rules_values_out_) return true;
  if (state == unobserved) return false;
  bool is_needed = has_appends_ || !states_[state].last_observed.exists();
  open.each_waiting([&](StepIndex step) { is_needed |= effects_[step].needs == state; });
  return is_needed;
}

// Of the operations that need the state and are called later, this is the first to return.
StepIndex RegisterRules::awaited(StateIndex state, Position position) const {
  StepIndex first;
  for (const StepIndex step : effects_.indexes()) {
    const ObjectStep& times = object_->steps[step];
    if (effects_[step].needs != state || !times.known() || times.called <= position) continue;
    if (!first.exists() || times.returned < object_->steps[first].returned) first = step;
  }
  return first;
}

std::string RegisterRules::say(StateIndex state) const {
  return state == unobserved ? "a value that nobody reads"
                             : observed_.values().say(observed_.value_of(state));
}

std::uint64_t RegisterRules::bytes() const {
  return observed_.bytes() + effects_.bytes() + states_.bytes() + element_observed_until_.bytes() +
         (index_ ? index_->bytes() : 0);
}

}  // namespace ballast::history
