// Numbers the states of the models whose state is a short row of values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "sim/history/linearizability/object.h"

namespace ballast::history {

// A value that some operation observes, counted from 1.
using ValueIndex = Index<struct ValueTag>;
// All other values share this index.
constexpr ValueIndex unobserved_value{0};

class ValueTuples {
 public:
  using Tuple = std::vector<ValueIndex>;

  StateIndex state_of(const Tuple& tuple) {
    const auto [at, is_new] = states_.try_emplace(tuple, tuples_.fresh());
    if (is_new) tuples_.add(tuple);
    return at->second;
  }
  const Tuple& operator[](StateIndex state) const { return tuples_[state]; }

  // Rule::merged_states: forgets each value whose last observer has returned before the position.
  StateIndex merged(StateIndex state, const ByIndex<ValueIndex, Position>& last_observed,
                    Position position) {
    const auto has_expired = [&](ValueIndex value) {
      return value != unobserved_value && last_observed[value] < position;
    };
    if (std::ranges::none_of(tuples_[state], has_expired)) return state;
    Tuple tuple = tuples_[state];
    std::ranges::replace_if(tuple, has_expired, unobserved_value);
    return state_of(tuple);
  }

  // Each tuple is stored twice, and once in a node of the map.
  std::uint64_t bytes() const {
    constexpr std::size_t overhead = 96;
    return tuples_.size() * (tuples_[StateIndex(0)].size() * 2 * sizeof(ValueIndex) + overhead);
  }

 private:
  std::map<Tuple, StateIndex> states_;
  ByIndex<StateIndex, Tuple> tuples_;
};

}  // namespace ballast::history
