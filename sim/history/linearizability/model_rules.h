// What the search asks of a model. register_rules.h has the fullest answers.
#pragma once

#include <concepts>
#include <cstdint>
#include <span>
#include <string>

#include "sim/history/linearizability/open_steps.h"

namespace ballast::history {

// An operation takes effect at a position of the search.
struct Transition {
  StepIndex step;
  StateIndex from;
  StateIndex to;
  Position position;
};

// A model derives from this class, and hides the members for which it knows better. These defaults
// prune nothing. The search decides which rules are switched on, and a model need not care.
class DefaultRules {
 public:
  // Rule::unobserved_unknown. The search asks this before prepare().
  bool is_unobserved(const RecordedOperation&) const { return false; }
  // Rule::expired_unknown: returns the last position at which an unknown operation may be of use.
  Position useful_until(StepIndex) const { return {}; }
  // Rule::merged_states: returns the state that stands for this one from the position on.
  StateIndex merged(StateIndex state, Position) const { return state; }
  // Rule::stay_until_read.
  bool may_leave(const Transition&) const { return true; }
  // Rule::absorbed_writes: whether the operation hides what came before it, and whether it is dead.
  bool overwrites(StepIndex) const { return false; }
  bool is_dead_write(StepIndex, Position) const { return false; }
  // Rule::unknown_on_demand: whether an unknown operation should lead to this state now.
  bool is_in_demand(StateIndex, const OpenSteps&) const { return true; }
  // Rule::indexed_appends: whether there is such a table, and its entries for a state.
  bool has_index() const { return false; }
  std::span<const KindIndex> indexed_kinds(StateIndex) const { return {}; }
  // Rule::commuting_operations: whether the returning operation may take effect alone.
  bool commutes(StateIndex, const OpenSteps&) const { return false; }

  // The search tries the lowest urgency first. That changes its speed, and never its answer.
  // `usual` is 0 for the returning operation, and otherwise the position of the return.
  Position urgency(StepIndex, Position usual) const { return usual; }
  // For the explanation of a failure: returns a later operation that needs this state, if any.
  StepIndex awaited(StateIndex, Position) const { return {}; }
};

template <class Rules>
concept ModelRules = std::derived_from<Rules, DefaultRules> &&
                     requires(Rules rules, const Object& object, StepIndex step, StateIndex state) {
                       // The search calls this once. The object outlives all later calls.
                       rules.prepare(object);
                       { rules.initial() } -> std::same_as<StateIndex>;
                       // The result is missing if the operation is illegal in this state.
                       { rules.after(step, state) } -> std::same_as<StateIndex>;
                       // Whether a known operation leaves each state as it is.
                       { rules.is_read_only(step) } -> std::same_as<bool>;
                       { rules.say(state) } -> std::same_as<std::string>;
                       { rules.bytes() } -> std::same_as<std::uint64_t>;
                     };

}  // namespace ballast::history
