#include "sim/history/linearizability/object_rules.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {

// --- Queue -----------------------------------------------------------------------------------

QueueStates::NodeIndex QueueStates::ancestor(NodeIndex node, std::uint32_t depth) const {
  while (nodes_[node].depth > depth) {
    const NodeIndex jump = nodes_[node].jump;
    node = nodes_[jump].depth >= depth ? jump : nodes_[node].parent;
  }
  return node;
}

StateIndex QueueStates::state_of(Ends ends) {
  const StateIndex state(state_numbers_.insert(ends.back, ends.front, states_.fresh()));
  if (state == states_.fresh()) states_.add(ends);
  return state;
}

StateIndex QueueStates::enqueued(StateIndex state, Word value) {
  const Ends ends = states_[state];
  const NodeIndex node(
      children_.insert(ends.back, static_cast<std::uint64_t>(value), nodes_.fresh()));
  if (node == nodes_.fresh()) {
    // The lengths of the jumps are the digits of a skew-binary number (Myers, "An applicative
    // random-access stack", 1983). Any ancestor is then a logarithmic number of steps away.
    const Node parent = nodes_[ends.back];
    const Node above = nodes_[parent.jump];
    const bool joins = parent.depth - above.depth == above.depth - nodes_[above.jump].depth;
    nodes_.add({value, ends.back, joins ? above.jump : ends.back, parent.depth + 1});
  }
  return state_of({node, state == empty ? node : ends.front});
}

StateIndex QueueStates::dequeued(StateIndex state) {
  SIM_ASSERT(state != empty, "only a queue with a value can be dequeued");
  const Ends ends = states_[state];
  if (ends.front == ends.back) return empty;
  return state_of({ends.back, ancestor(ends.back, nodes_[ends.front].depth + 1)});
}

std::vector<Word> QueueStates::elements(StateIndex state) const {
  std::vector<Word> values;
  const Ends ends = states_[state];
  for (NodeIndex node = ends.back; node != nodes_[ends.front].parent; node = nodes_[node].parent)
    values.push_back(nodes_[node].value);
  std::ranges::reverse(values);
  return values;
}

std::uint64_t QueueStates::bytes() const {
  return nodes_.bytes() + children_.bytes() + states_.bytes() + state_numbers_.bytes();
}

QueueRules::QueueRules(const History& history, const OperationList& operations) {
  for (const OperationIndex index : operations) {
    const RecordedOperation& op = history.operations[index];
    if (op.action == Action::dequeue && op.outcome == Observed::ok) dequeued_.number(op.result);
  }
  for (const Word value : history.values.elements(history.initial_of(operations)))
    initial_ = states_.enqueued(initial_, value);
}

// Only an unknown dequeue can take such a value, and then both can be left out.
bool QueueRules::is_unobserved(const RecordedOperation& op) const {
  return op.action == Action::enqueue && dequeued_.find(op.argument) == WordTable::none;
}

void QueueRules::prepare(const Object& object) {
  object_ = &object;
  last_dequeued_at_.resize(dequeued_.size());
  for (const StepIndex step : object.steps.indexes()) {
    const RecordedOperation& op = object.operation(step);
    if (op.action == Action::dequeue && op.outcome == Observed::ok)
      last_dequeued_at_[dequeued_.find(op.result)] = object.steps[step].returned;
  }
}

StateIndex QueueRules::after(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  if (op.action == Action::enqueue) return states_.enqueued(state, op.argument);
  const bool is_empty = state == QueueStates::empty;
  if (op.outcome == Observed::refused) return is_empty ? state : StateIndex{};
  if (is_empty || (op.known() && states_.front(state) != op.result)) return {};
  return states_.dequeued(state);
}

// Enqueues are tried in the order in which their values are dequeued.
Position QueueRules::urgency(StepIndex step, Position usual) const {
  const RecordedOperation& op = object_->operation(step);
  if (op.action != Action::enqueue) return usual;
  const std::uint32_t value = dequeued_.find(op.argument);
  return value == WordTable::none ? Position{} : last_dequeued_at_[value];
}

std::string QueueRules::say(StateIndex state) const {
  constexpr std::size_t max_said = 8;
  if (state == QueueStates::empty) return "empty";
  const std::vector<Word> values = states_.elements(state);
  std::string text = "[";
  for (std::size_t i = 0; i < values.size() && i < max_said; ++i)
    text += (i > 0 ? " " : "") + object_->history->values.say(values[i]);
  return text + (values.size() > max_said ? " ...]" : "]");
}

// --- Lock --------------------------------------------------------------------------------------

LockRules::LockRules(const History& history, const OperationList& operations, bool is_fenced)
    : is_fenced_(is_fenced) {
  const Holder holder = holder_of(history.initial_of(operations), history.values);
  const bool is_held = holder.owner != nil;
  initial_ =
      state_of({is_held ? OwnerIndex(owners_.number(holder.owner)) : OwnerIndex{}, holder.token});
}

void LockRules::prepare(const Object& object) {
  object_ = &object;
  for (const StepIndex step : object.steps.indexes())
    owner_of_.add(OwnerIndex(owners_.number(object.operation(step).owner)));
}

StateIndex LockRules::state_of(Grant grant) {
  const auto token = static_cast<std::uint64_t>(grant.token);
  const StateIndex state(state_numbers_.insert(grant.owner, token, states_.fresh()));
  if (state == states_.fresh()) states_.add(grant);
  return state;
}

StateIndex LockRules::after(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  if (op.action != Action::release)
    return is_fenced_ ? after_fenced_acquire(step, state) : after_acquire(step, state);
  const Grant held = states_[state];
  const bool owns = held.owner == owner_of_[step];
  if (op.outcome == Observed::refused) return owns ? StateIndex{} : state;
  return owns ? state_of({{}, is_fenced_ ? held.token : nil}) : StateIndex{};
}

// The holder may get the lock again, if that tells the same token.
StateIndex LockRules::after_acquire(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  const Grant held = states_[state];
  if (op.outcome == Observed::refused) return held.owner.exists() ? state : StateIndex{};
  const Word token = op.known() ? op.result : nil;
  const bool is_repeated =
      held.owner == owner_of_[step] && token != nil && (held.token == nil || held.token == token);
  return !held.owner.exists() || is_repeated ? state_of({owner_of_[step], token}) : StateIndex{};
}

StateIndex LockRules::after_fenced_acquire(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  const Grant held = states_[state];
  const bool owns = held.owner == owner_of_[step];
  if (op.outcome == Observed::refused) return held.owner.exists() && !owns ? state : StateIndex{};
  // An unknown acquire of the holder would change nothing, so it need not be tried.
  if (owns) return op.known() && op.result == held.token ? state : StateIndex{};
  const Word token = held.token == nil ? 1 : held.token + 1;
  if (held.owner.exists() || (op.known() && op.result != token)) return {};
  return state_of({owner_of_[step], token});
}

std::string LockRules::say(StateIndex state) const {
  const Values& values = object_->history->values;
  const Grant held = states_[state];
  if (!held.owner.exists()) return "free";
  const std::string text = "held by " + values.say(owners_.word(held.owner));
  return held.token == nil ? text : text + " under token " + values.say(held.token);
}

// --- Consensus ---------------------------------------------------------------------------------

ConsensusRules::ConsensusRules(const History& history, const OperationList& operations)
    : initial_(states_.number(history.initial_of(operations))) {
  for (const OperationIndex index : operations) {
    const RecordedOperation& op = history.operations[index];
    if (op.known()) told_.number(op.result);
  }
}

StateIndex ConsensusRules::after(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  const bool is_decided = states_.word(state) != nil;
  if (op.known() && op.result != (is_decided ? states_.word(state) : op.argument)) return {};
  return is_decided ? state : StateIndex(states_.number(op.argument));
}

std::string ConsensusRules::say(StateIndex state) const {
  const Word value = states_.word(state);
  return value == nil ? "undecided" : object_->history->values.say(value);
}

// --- Counter -----------------------------------------------------------------------------------

CounterRules::CounterRules(const History& history, const OperationList& operations) {
  const Word first = history.initial_of(operations);
  sums_.number(first == nil ? 0 : first);
}

void CounterRules::prepare(const Object& object) {
  object_ = &object;
  for (const StepIndex step : object.steps.indexes()) {
    const RecordedOperation& op = object.operation(step);
    if (!op.known() || (op.action != Action::read && op.result == nil)) continue;
    last_observed_ = std::max(last_observed_, object.steps[step].returned);
    additions_return_sums_ |= op.action != Action::read;
  }
}

StateIndex CounterRules::after(StepIndex step, StateIndex state) {
  const RecordedOperation& op = object_->operation(step);
  const bool tells_sum = op.known() && (op.action == Action::read || op.result != nil);
  if (state == unobserved) {
    SIM_ASSERT(!tells_sum, "the sum is forgotten only after the last operation that tells it");
    return state;
  }
  if (op.action == Action::read)
    return !tells_sum || sum_of(state) == (op.result == nil ? 0 : op.result) ? state : StateIndex{};
  const auto sum = static_cast<Word>(static_cast<std::uint64_t>(sum_of(state)) +
                                     static_cast<std::uint64_t>(op.argument));
  return tells_sum && op.result != sum ? StateIndex{} : StateIndex(sums_.number(sum) + 1);
}

bool CounterRules::commutes(StateIndex, const OpenSteps& open) const {
  bool is_read_waiting = false;
  open.each_waiting_read([&](StepIndex) { is_read_waiting = true; });
  return !is_read_waiting && !additions_return_sums_;
}

std::string CounterRules::say(StateIndex state) const {
  return state == unobserved ? "a sum that nobody sees" : std::to_string(sum_of(state));
}

}  // namespace ballast::history
