#include "sim/history/weaker/stale_rules.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace ballast::history {

StaleRules::StaleRules(const History& history, const OperationList& operations,
                       std::size_t versions) {
  SIM_ASSERT(versions > 0, "a read may return at least the newest value");
  for (const OperationIndex index : operations) {
    const RecordedOperation& op = history.operations[index];
    has_refusals_ |= rules_out(op) || op.outcome == Observed::refused;
    if (op.action == Action::read && op.known()) words_.number(op.result);
    if (op.action == Action::cas) words_.number(op.expected);
    if (op.action == Action::delete_ && op.known()) words_.number(nil);
  }
  ValueTuples::Tuple window(versions, unobserved_value);
  window.front() = value_of(history.initial_of(operations));
  initial_ = windows_.state_of(window);
}

void StaleRules::prepare(const Object& object) {
  object_ = &object;
  last_observed_ = last_called_ = ByIndex<ValueIndex, Position>(words_.size() + 1, Position(0));
  times_written_ = ByIndex<ValueIndex, std::uint32_t>(words_.size() + 1);
  ++times_written_[windows_[initial_].front()];
  for (const StepIndex step : object.steps.indexes()) {
    const RecordedOperation& op = object.operation(step);
    const ObjectStep& times = object.steps[step];
    if (leaves(op)) ++times_written_[value_of(left_by(op))];
    if (op.action != Action::cas && !looks(op)) continue;
    const ValueIndex value = value_of(seen_by(op));
    last_observed_[value] = std::max(last_observed_[value], times.returned);
    if (looks(op)) last_called_[value] = std::max(last_called_[value], times.called);
  }
}

StateIndex StaleRules::after(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  const ValueTuples::Tuple& window = windows_[state];
  if (op.action == Action::read)
    return !op.known() || std::ranges::count(window, value_of(op.result)) > 0 ? state
                                                                              : StateIndex{};
  const bool is_equal = window.front() == value_of(seen_by(op));
  if (rules_out(op) ? is_equal : (op.action == Action::cas || looks(op)) && !is_equal) return {};
  if (!leaves(op)) return state;
  ValueTuples::Tuple next{value_of(left_by(op))};
  next.insert(next.end(), window.begin(), window.end() - 1);
  return windows_.state_of(next);
}

bool StaleRules::may_leave(const Transition& move) const {
  if (move.from == move.to) return true;
  const ValueIndex lost = windows_[move.from].back();
  return lost == unobserved_value || times_written_[lost] > 1 ||
         last_called_[lost] <= move.position;
}

std::string StaleRules::say(StateIndex state) const {
  std::string text;
  for (const ValueIndex value : windows_[state]) {
    if (value == unobserved_value) continue;
    text += (text.empty() ? "" : ", ") + object_->history->values.say(words_.word(value - 1));
  }
  return text.empty() ? "values that nobody reads" : text;
}

}  // namespace ballast::history
