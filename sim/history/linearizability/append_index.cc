#include "sim/history/linearizability/append_index.h"

#include <numeric>

#include "sim/base/sort.h"

namespace ballast::history {
namespace {

bool holds_element(Word list, Word element, const Values& values) {
  for (; Values::is_list(list); list = values.parent(list)) {
    if (values.last(list) == element) return true;
  }
  return false;
}

// Returns the unknown append of each element that has one, or nothing if the rule does not apply.
std::optional<ByIndex<ElementIndex, KindIndex>> unknown_appends(const Object& object,
                                                                const ObservedValues& observed,
                                                                Word initial) {
  ByIndex<ElementIndex, KindIndex> kinds(observed.elements());
  ByIndex<ElementIndex, std::uint32_t> times(observed.elements());
  for (const Word element : observed.values().elements(initial)) {
    if (!ObservedValues::is_sequence(element)) ++times[observed.last_element_of(element)];
  }
  for (const StepIndex step : object.steps.indexes()) {
    const RecordedOperation& op = object.operation(step);
    if (op.action != Action::append) continue;
    if (op.argument == nil || ObservedValues::is_sequence(op.argument)) return std::nullopt;
    const ElementIndex element = observed.last_element_of(op.argument);
    ++times[element];
    if (!op.known() && element != ObservedValues::unobserved_element)
      kinds[element] = object.steps[step].kind;
  }
  for (const ElementIndex element : kinds.indexes()) {
    if (kinds[element].exists() && times[element] > 1) return std::nullopt;
  }
  return kinds;
}

}  // namespace

std::optional<AppendIndex> AppendIndex::of(const Object& object, const ObservedValues& observed,
                                           Word initial) {
  const auto kinds = unknown_appends(object, observed, initial);
  if (!kinds) return std::nullopt;
  const Values& values = observed.values();
  // Only an element that ends several lists can be in one of them twice. Few do, so few need a
  // look.
  ByIndex<ElementIndex, std::uint32_t> lists_ended(observed.elements());
  for (const StateIndex state : observed.observed()) {
    const Word list = observed.value_of(state);
    if (Values::is_list(list)) ++lists_ended[observed.last_element_of(list)];
  }
  std::vector<std::pair<StateIndex, KindIndex>> entries;
  for (const StateIndex state : observed.observed()) {
    const Word list = observed.value_of(state);
    if (!Values::is_list(list)) continue;
    const ElementIndex element = observed.last_element_of(list);
    if (!(*kinds)[element].exists()) continue;
    if (lists_ended[element] > 1 && holds_element(values.parent(list), values.last(list), values))
      continue;
    entries.emplace_back(observed.state_of(values.parent(list)), (*kinds)[element]);
  }
  sort_by(entries, [](const auto& each) { return std::uint64_t{each.first} << 32 | each.second; });
  AppendIndex index;
  index.first_ = ByIndex<StateIndex, std::uint32_t>(observed.states() + 1);
  for (const auto& [state, kind] : entries) {
    index.kinds_.push_back(kind);
    ++index.first_[state.next()];
  }
  std::partial_sum(index.first_.begin(), index.first_.end(), index.first_.begin());
  return index;
}

}  // namespace ballast::history
