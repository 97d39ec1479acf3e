// Wing and Gong's search for a linearization ("Testing and verifying concurrent objects", 1993), in
// the just-in-time form of Lowe ("Testing for linearizability", 2017). ../README.md works through
// an example, and pruning.h has the rules by which it skips orders.
//
// The search walks along the calls and returns of one object. It branches only where an operation
// returns that has not taken effect, so its cost follows the concurrency and not the length. It
// runs depth first, because breadth first would keep every open order.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/history/linearizability/branches.h"
#include "sim/history/linearizability/model_rules.h"
#include "sim/history/linearizability/search.h"

namespace ballast::history {

// Returns the operations that Rule::unobserved_unknown leaves.
template <ModelRules Rules>
OperationList observed_operations(const History& history, OperationList all, const Rules& rules) {
  std::erase_if(all, [&](OperationIndex each) {
    return !history.operations[each].known() && rules.is_unobserved(history.operations[each]);
  });
  return all;
}

template <ModelRules Rules>
class Search final : public AnySearch {
 public:
  // `rules` must have been made for these operations, and not yet prepared.
  Search(const History& history, const OperationList& operations, Rules rules,
         SearchOptions options)
      : options_(options),
        object_(make_object(history,
                            uses(Rule::unobserved_unknown)
                                ? observed_operations(history, operations, rules)
                                : operations,
                            uses(Rule::identical_unknown))),
        rules_(prepared(std::move(rules))),
        state_(rules_.initial()),
        open_(object_.places),
        unknown_(object_, expiries()),
        branches_(open_.done().size()),
        visited_(open_.done().size(), uses(Rule::fewer_unknown_used)) {}
  Search(const Search&) = delete;

  SearchStatus run(std::uint64_t more, std::uint64_t max_bytes) override {
    const std::uint64_t limit = nodes() + more;
    if (status_ == SearchStatus::running && arrivals_ == 0) arrive(max_bytes);
    while (status_ == SearchStatus::running && nodes() < limit) {
      if (branches_.empty()) {
        status_ = SearchStatus::no;
      } else if (const StepIndex step = branches_.next_candidate(); step.exists()) {
        return_to_last_branch();
        take(step);
        arrive(max_bytes);
      } else {
        give_up_last_branch();
      }
    }
    return status_;
  }

  OperationList witness() const override {
    SIM_ASSERT(status_ == SearchStatus::yes, "only a search that has succeeded has a witness");
    return operations_of(order_);
  }

  Stuck stuck() const override {
    SIM_ASSERT(status_ == SearchStatus::no && options_.explains,
               "the search has noted its failure");
    const Position position = furthest_.position();
    Stuck stuck{object_.steps[object_.events[position].step].operation,
                operations_of(furthest_.order()),
                {},
                {}};
    for (const StateIndex state : furthest_.states()) {
      // Two states may read alike, such as a free lock after different tokens.
      if (std::string text = rules_.say(state); std::ranges::count(stuck.states, text) == 0)
        stuck.states.push_back(std::move(text));
      const StepIndex awaited = rules_.awaited(state, position);
      if (awaited.exists() && !stuck.awaited.exists())
        stuck.awaited = object_.steps[awaited].operation;
    }
    return stuck;
  }

  // Among many unknown operations, one configuration takes thousands of comparisons and candidates.
  // These count too, so that a limit on this number is a limit on the time.
  std::uint64_t nodes() const override {
    return arrivals_ + (visited_.comparisons() + kinds_considered_) / 32;
  }
  std::uint64_t explored() const override { return explored_; }
  std::uint64_t bytes() const override {
    return object_.bytes() + rules_.bytes() + unknown_.sets().bytes() + branches_.bytes() +
           visited_.bytes() + order_.capacity() * sizeof(StepIndex);
  }

 private:
  bool uses(Rule rule) const { return options_.pruning.has(rule); }
  bool uses_index() const { return rules_.has_index() && uses(Rule::indexed_appends); }

  Rules prepared(Rules rules) const {
    rules.prepare(object_);
    return rules;
  }
  ByIndex<KindIndex, Position> expiries() const {
    ByIndex<KindIndex, Position> until(object_.kinds);
    if (object_.kinds == 0 || !uses(Rule::expired_unknown)) return until;
    for (const StepIndex step : object_.steps.indexes()) {
      if (!object_.steps[step].known()) until[object_.steps[step].kind] = rules_.useful_until(step);
    }
    return until;
  }
  OperationList operations_of(const std::vector<StepIndex>& steps) const {
    OperationList operations;
    operations.reserve(steps.size());
    for (const StepIndex each : steps) operations.push_back(object_.steps[each].operation);
    return operations;
  }

  // --- Moving along the events -------------------------------------------------------------------

  // Walks to the next return of an operation that has not taken effect. Returns false at the end.
  bool advance() {
    for (const Position end = object_.events.fresh(); position_ < end;
         position_ = position_.next()) {
      const ObjectEvent& event = object_.events[position_];
      const ObjectStep& step = object_.steps[event.step];
      if (event.is_return) {
        if (!open_.is_done(step.place)) return true;
        open_.close(step.place);
      } else if (!step.known()) {
        unknown_.call(step.kind);
      } else {
        const bool is_read_only = rules_.is_read_only(event.step);
        open_.open(event.step, step.place, is_read_only);
        if (is_read_only && uses(Rule::eager_reads)) take_if_legal(event.step);
      }
    }
    return false;
  }

  void return_to_last_branch() {
    const Configuration branch = branches_.configuration();
    SIM_ASSERT(branch.position <= position_ && branches_.taken() <= order_.size(),
               "a branch lies on the way to the present configuration");
    while (position_ > branch.position) {
      position_ = position_.previous();
      const ObjectEvent& event = object_.events[position_];
      const ObjectStep& step = object_.steps[event.step];
      if (event.is_return) {
        open_.open(event.step, step.place, rules_.is_read_only(event.step));
      } else if (step.known()) {
        open_.close(step.place);
      } else {
        unknown_.take_back_call(step.kind);
      }
    }
    state_ = branch.state;
    open_.restore_done(branch.done);
    unknown_.restore_used(branch.used);
    order_.resize(branches_.taken());
  }

  // --- Letting operations take effect ------------------------------------------------------------

  StateIndex merged(StateIndex state) {
    return uses(Rule::merged_states) ? rules_.merged(state, position_) : state;
  }
  void add_to_order(StepIndex known) {
    open_.set_done(object_.steps[known].place);
    order_.push_back(known);
  }
  void take_if_legal(StepIndex read) {
    if (rules_.after(read, state_).exists()) add_to_order(read);
  }

  void take(StepIndex step) {
    if (rules_.overwrites(step) && uses(Rule::absorbed_writes)) {
      open_.each_waiting([&](StepIndex other) {
        if (other != step && rules_.is_dead_write(other, position_)) add_to_order(other);
      });
    }
    const StateIndex next = rules_.after(step, state_);
    SIM_ASSERT(next.exists(), "a candidate is legal in the state of its branch");
    state_ = merged(next);
    if (object_.steps[step].known()) {
      add_to_order(step);
    } else {
      if (!uses_index()) unknown_.use(object_.steps[step].kind, position_);
      order_.push_back(step);
    }
    if (uses(Rule::eager_reads))
      open_.each_waiting_read([&](StepIndex read) { take_if_legal(read); });
  }

  // --- Branching ---------------------------------------------------------------------------------

  // Goes on to the next configuration that leaves a choice, and branches there unless it is pruned.
  void arrive(std::uint64_t max_bytes) {
    if (!advance()) {
      status_ = SearchStatus::yes;
      return;
    }
    state_ = merged(state_);
    // Adding up the bytes takes time, so that happens only now and then.
    if ((++arrivals_ % 1024 == 0 || visited_.growth() > (std::uint64_t{1} << 20)) &&
        bytes() + visited_.growth() > max_bytes) {
      status_ = SearchStatus::out_of_memory;
      return;
    }
    if (options_.explains) furthest_.visit(position_, state_);
    const Configuration here{position_, state_, open_.done(), unknown_.used()};
    if (uses(Rule::visited_configurations) && !visited_.add(here, unknown_.sets())) return;
    ++explored_;
    branches_.push(here, order_.size());
    collect_candidates();
  }

  void collect_candidates() {
    const StepIndex returning = object_.events[position_].step;
    if (rules_.commutes(state_, open_) && uses(Rule::commuting_operations))
      return consider(returning, returning);
    open_.each_waiting([&](StepIndex step) { consider(step, returning); });
    const auto consider_kind = [&](KindIndex kind) {
      ++kinds_considered_;
      const StepIndex step = unknown_.next_unused(kind, position_);
      if (step.exists()) consider(step, returning);
    };
    if (uses_index()) {
      for (const KindIndex kind : rules_.indexed_kinds(state_)) consider_kind(kind);
    } else {
      unknown_.each_active(position_, consider_kind);
    }
    branches_.sort_candidates();
  }

  void consider(StepIndex step, StepIndex returning) {
    const StateIndex next = rules_.after(step, state_);
    if (!next.exists()) return;
    const Transition transition{step, state_, merged(next), position_};
    const ObjectStep& times = object_.steps[step];
    if (step != returning && rules_.is_dead_write(step, position_) && uses(Rule::absorbed_writes))
      return;
    if (!times.known() && uses(Rule::unknown_on_demand) &&
        !rules_.is_in_demand(transition.to, open_))
      return;
    if (!rules_.may_leave(transition) && uses(Rule::stay_until_read)) return;
    branches_.add_candidate(step,
                            rules_.urgency(step, step == returning ? Position(0) : times.returned));
  }

  void give_up_last_branch() {
    if (options_.explains) {
      furthest_.leave(branches_.configuration().position,
                      std::span(order_).first(branches_.taken()));
    }
    branches_.pop();
  }

  const SearchOptions options_;
  const Object object_;
  Rules rules_;

  // These form the present configuration, and the order of the operations that has led to it.
  Position position_{0};
  StateIndex state_;
  OpenSteps open_;
  UnknownSteps unknown_;
  std::vector<StepIndex> order_;

  Branches branches_;
  VisitedConfigurations visited_;
  FurthestReturn furthest_;

  SearchStatus status_ = SearchStatus::running;
  std::uint64_t arrivals_ = 0;
  std::uint64_t explored_ = 0;
  std::uint64_t kinds_considered_ = 0;
};

}  // namespace ballast::history
