// Numbers the values of a register that some operation observes. These are the states of its
// search.
#pragma once

#include <cstdint>
#include <string>

#include "sim/history/linearizability/object.h"
#include "sim/history/table.h"

namespace ballast::history {

// The last element of an observed list, or the last character of an observed text.
using ElementIndex = Index<struct ElementTag>;

class ObservedValues {
 public:
  // No operation can tell the other values apart, so they share this state.
  static constexpr StateIndex unobserved{0};
  static constexpr ElementIndex unobserved_element{0};

  explicit ObservedValues(const Values& values) : values_(&values) {}
  // Appends build a list step by step, so each of its prefixes then needs a state too.
  void add(Word value, bool with_prefixes);

  StateIndex state_of(Word value) const { return StateIndex(words_.find(value) + 1); }
  // REQUIRES an observed state.
  Word value_of(StateIndex state) const { return words_.word(state - 1); }
  std::size_t states() const { return words_.size() + 1; }
  IndexRange<StateIndex> observed() const { return {unobserved.next(), StateIndex(states())}; }

  static bool is_sequence(Word value) { return Values::is_list(value) || Values::is_text(value); }
  // Returns the element with which a list ends if it is this value, or has just had it appended.
  ElementIndex last_element_of(Word value) const {
    return ElementIndex(elements_.find(is_sequence(value) ? values_->last(value) : value) + 1);
  }
  std::size_t elements() const { return elements_.size() + 1; }

  const Values& values() const { return *values_; }
  std::uint64_t bytes() const { return words_.bytes() + elements_.bytes(); }

 private:
  static_assert(WordTable::none + std::uint32_t{1} == 0, "a word that is not found gets index 0");

  const Values* values_;
  WordTable words_;
  WordTable elements_;
};

}  // namespace ballast::history
