// The model of registers, keys of a key-value store and append-only lists, for the search.
// model_rules.h documents the members, and pruning.h the rules.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "sim/history/linearizability/append_index.h"
#include "sim/history/linearizability/model_rules.h"
#include "sim/history/linearizability/observed_values.h"

namespace ballast::history {

class RegisterRules : public DefaultRules {
 public:
  RegisterRules(const History& history, const OperationList& operations);

  void prepare(const Object& object);
  StateIndex initial() const { return observed_.state_of(initial_); }
  StateIndex after(StepIndex step, StateIndex state) const {
    const Effect& effect = effects_[step];
    if (effect.needs.exists() && state != effect.needs) return {};
    if (state == effect.rules_out) return {};
    if (effect.leaves.exists()) return effect.leaves;
    if (effect.appends == nil || state == unobserved) return state;
    return observed_.state_of(
        observed_.values().appended(observed_.value_of(state), effect.appends));
  }
  bool is_read_only(StepIndex step) const { return effects_[step].is_read_only; }
  std::string say(StateIndex state) const;
  std::uint64_t bytes() const;

  bool is_unobserved(const RecordedOperation& operation) const;
  Position useful_until(StepIndex step) const;
  StateIndex merged(StateIndex state, Position position) const {
    return states_[state].last_observed < position ? unobserved : state;
  }
  bool may_leave(const Transition& move) const {
    if (move.from == move.to) return true;
    if (move.to == unobserved && only_grows_ && last_read_called_ > move.position) return false;
    const StateUse& from = states_[move.from];
    return from.can_come_back || (from.last_called <= move.position &&
                                  (!from.replaced_by.exists() || from.replaced_by == move.step));
  }
  bool overwrites(StepIndex step) const { return effects_[step].overwrites && !rules_values_out_; }
  bool is_dead_write(StepIndex step, Position position) const {
    return overwrites(step) && merged(effects_[step].leaves, position) == unobserved;
  }
  bool is_in_demand(StateIndex state, const OpenSteps& open) const;
  bool has_index() const { return index_.has_value(); }
  std::span<const KindIndex> indexed_kinds(StateIndex state) const {
    return index_->kinds_at(state);
  }
  StepIndex awaited(StateIndex state, Position position) const;

 private:
  static constexpr StateIndex unobserved = ObservedValues::unobserved;

  // What an operation asks of the state, and what it does to it. Most of the states are missing.
  struct Effect {
    StateIndex needs;
    StateIndex rules_out;
    StateIndex leaves;
    bool is_read_only = false;
    bool overwrites = false;  // This is a write or a delete.
    Word appends = nil;
  };
  // How the operations use a state.
  struct StateUse {
    // The last return of an operation that observes it. This is missing if an unknown cas does.
    Position last_observed{0};
    Position last_called{0};  // The last call of a known operation that needs it.
    StepIndex replaced_by;    // A successful cas from this state to another.
    bool can_come_back = true;
  };

  Effect effect_of(const RecordedOperation& operation) const;
  void note_use_by(StepIndex step);
  void find_states_that_cannot_come_back();
  void observe_prefixes();

  Word initial_;
  ObservedValues observed_;
  // These three describe all operations together.
  bool has_appends_ = false;
  bool only_grows_ = true;
  bool rules_values_out_ = false;  // The exception of Rule::unobserved_unknown applies.

  const Object* object_ = nullptr;
  ByIndex<StepIndex, Effect> effects_;
  ByIndex<StateIndex, StateUse> states_;
  ByIndex<ElementIndex, Position> element_observed_until_;
  Position last_read_called_{0};
  std::optional<AppendIndex> index_;
};

}  // namespace ballast::history
