// The rules by which the searches skip orders. Each rule keeps at least one linearization if there
// is any, so none changes a verdict. ../README.md explains the search itself, and its terms.
//
// Each rule has a history on which it fires. Time runs to the right, and "..." marks an operation
// of unknown outcome. None of these histories is linearizable, so a search must try all that is
// left. The text describes the search with that rule alone, and those that it needs. Its argument
// also covers only that rule. So tests/history/pruning_test.cc, which reads the histories from this
// file, compares each subset of the rules with brute force. tests/bench/histories.cc shows what
// each rule saves.
//
// An operation *observes* a state if it is legal only in that state, or in all states but that one:
//
//   register   A read observes its result, and any cas its expected value, even an unknown or a
//              refused one. A delete that says whether it found something observes the empty state.
//   list       A list is a register that also has appends. Each prefix of an observed list counts
//              as observed too, because appends can lead from there.
//
// An operation *needs* a state if it is legal only there. A refused cas, and a delete that found
// something, are *negative*: they are legal in all states but the one that they observe. So any
// write at all may be what makes them legal, and several rules are off for a register that has one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "sim/base/describe.h"

namespace ballast::history {

enum class Rule : std::uint8_t {
  // An open operation that never changes the state, such as a read or a refused cas, takes effect
  // as soon as it is legal. The search never tries it later.
  //
  //   write 1  |-|
  //   read 1       |-----|
  //   read 1       |-----|
  //   read 2                |-|
  //
  // Both reads of 1 take effect at their calls, and their two orders are never tried. This loses
  // nothing: take any linearization, and move the read to the first point after its call at which
  // it is legal. No other operation sees a difference, and an earlier point cannot miss its return.
  eager_reads,

  // A configuration that was visited before is not explored again (Lowe 2017).
  //
  //   add 1   |---|
  //   add 2   |---|
  //   add 4          |-|
  //   read 9              |-|
  //
  // Both orders of the first two additions arrive at the return of `add 4` with the sum 3, and only
  // the first goes on. What can follow depends on the configuration alone, and not on the way to
  // it. And the search would have ended if the first visit had found a linearization.
  visited_configurations,

  // A configuration is also skipped if a visited one differs from it only by having used fewer of
  // the unknown operations: a subset of them. This needs the rule above.
  //
  //   write 1  |-...
  //   write 2    |-|
  //   write 3        |-|
  //   read 4             |-|
  //
  // The search arrives at the return of `write 3` once after `write 2`, and once after `write 1`
  // and `write 2`. The second visit is skipped. An unknown operation need never take effect, so
  // whatever order completes the second configuration also completes the first.
  fewer_unknown_used,

  // Unknown operations with the same action and arguments are of one kind. The search only counts
  // how many of a kind have taken effect, and takes them in the order of their calls.
  //
  //   add 1   |-...
  //   add 1     |-...
  //   read 3       |-|
  //
  // It tries the first addition, and then both, but never the second one alone or first. In any
  // linearization, the used operations of a kind can be replaced by the earliest ones, in order:
  // each replacement was called no later, has the same effect, and has no return that it could
  // miss.
  identical_unknown,

  // An unknown operation is left out from the start if it is a read, or if no operation observes
  // the value that it writes. For an append, that is any list which ends with its element. The same
  // holds for an enqueue or a proposal whose value no known operation returns, and for an addition
  // of 0.
  //
  //   write 1  |-...
  //   write 2    |-|
  //   read 3         |-|
  //
  // Nobody observes 1, so that write is never tried. If a linearization has it, then no operation
  // observes the state until the next write, and the order is as legal without it. The rule is off
  // for a register with a negative operation.
  //
  // In a linearization, such an enqueue leaves an element that stays in the queue or goes to an
  // unknown dequeue. Both can be dropped together. Of proposals, the first wins and each returns
  // the winner. So such a proposal has lost and changed nothing, or else no known proposal exists.
  unobserved_unknown,

  // An unknown operation is forgotten once the last operation that observes its value has returned.
  // The search no longer tries it, nor remembers whether it was used, so more configurations are
  // equal.
  //
  //   write 1  |-...
  //   write 1    |-|
  //   read 1         |-|
  //   read 2             |-|
  //
  // At the return of `read 2`, the unknown write is no candidate any more. For the rest of the
  // history it is an operation whose effect nobody sees, so the argument and the exception of the
  // rule above apply.
  expired_unknown,

  // All states of a register that no remaining operation observes count as one. An operation
  // remains until it returns, so an unknown cas remains for ever. Where a state has several values,
  // as for a multi-register or the window of bounded staleness, each value is merged by itself. The
  // sums of a counter are merged only when no operation remains that returns a sum. This needs
  // `visited_configurations`.
  //
  //   write 1  |-----|
  //   write 2  |-----|
  //   read 1   |-----|
  //   read 3            |-|
  //
  // At the return of `read 3` the register may hold 1 or 2, but nobody observes either any more. So
  // these are one configuration. By the definition of observing, each remaining operation is legal
  // in both states or in neither. A write takes both to the same state, and an append to lists that
  // are again unobserved.
  merged_states,

  // No operation replaces a value that can never come back, while a known operation that needs this
  // value is yet to be called. And if the history has a successful cas that expects this value,
  // only that cas may replace it. A value can never come back if there is only one way to it. Being
  // the initial value is a way, and so is each operation that may produce the value.
  //
  //   write 1  |-|
  //   write 2      |-|
  //   read 1           |-|
  //
  // The search does not let `write 2` take effect, and fails there instead of at the read. In a
  // long history, that saves all the orders in between. Likewise, a list that has only appends and
  // reads must stay observed while a known read is yet to be called. In each pruned order the
  // waiting operation could never be legal, so none of them is a linearization.
  stay_until_read,

  // A known write whose value no remaining operation observes is dead. The search never chooses a
  // dead write, except at its own return. Instead, whenever any write takes effect, all open dead
  // writes take effect just before it. Only an operation that is legal in every state and hides it
  // counts as a write here. So a delete that reports nothing does, but a cas, an append, or a
  // delete that found nothing does not.
  //
  //   write 1  |-----|
  //   write 2  |-----|
  //   write 3  |-----|
  //   read 4            |-|
  //
  // Only the order 2, 3, 1 is tried, and not six. In a linearization, nothing observes the state
  // from a dead write to the next write, nor would the appends in between matter. So the dead one
  // can move right up to that write or, if it returns sooner, to its return. And a dead write that
  // is open during some write does no harm just before it. The rule is off for a register with a
  // negative operation.
  absorbed_writes,

  // An unknown operation on a register without appends is tried only if the value that it leaves is
  // needed by an open operation that has not taken effect, or by any unknown cas.
  //
  //   write 1  |-...
  //   write 2    |-|
  //   read 3         |-|
  //   read 1             |-|
  //
  // `write 1` is not tried before `write 2` or `read 3`, because its reader has not been called. At
  // a return, the search lets some open operations take effect, and the returning one last. So
  // another one follows the unknown write, leaving unknown reads aside. If that one does not need
  // the value, it overwrites it. The order is then as legal without the unknown write, which stays
  // available.
  //
  // An append neither needs nor overwrites a value. So for a list, the rule only skips an unknown
  // operation that leaves a list which no remaining operation observes. Such a list stays
  // unobserved until it is overwritten. The rule is off for a register with a negative operation.
  unknown_on_demand,

  // Take a list that has only appends and reads, where the element of each unknown append is in no
  // other append, nor in the initial list. A table then says for each observed list which unknown
  // appends lead to another observed one. The search tries only those, instead of asking each.
  //
  //   append 1      |-...
  //   append 2      |-...
  //   read [1 2 3]     |-|
  //
  // The empty list gets only `append 1`. Any other unknown append makes a list that is a prefix of
  // no read's result. This list only grows, so no read can follow, and the append can be left out.
  // The list itself shows which unknown appends were used, so the search need not count them. To
  // use none twice, the table has no append of an element that its list already holds.
  indexed_appends,

  // If the order of the returning operation among the open ones makes no difference, it takes
  // effect alone, and the others wait. This holds for an addition to a counter while each open read
  // has taken effect, unless additions return sums, and for any proposal once a value is decided.
  //
  //   add 1   |---|
  //   add 2   |-----|
  //   read 4           |-|
  //
  // At the return of `add 1`, the search does not try `add 2` first. Any linearization that has
  // other operations there is as legal if they come right after the returning one. They are still
  // open then.
  commuting_operations,
};
constexpr auto enumerators(Rule) {
  return std::array<std::string_view, 12>{
      "eager_reads",        "visited_configurations", "fewer_unknown_used", "identical_unknown",
      "unobserved_unknown", "expired_unknown",        "merged_states",      "stay_until_read",
      "absorbed_writes",    "unknown_on_demand",      "indexed_appends",    "commuting_operations"};
}

// The rules that a search uses. Only tests and benchmarks switch any off.
class Pruning {
 public:
  static constexpr std::uint32_t subsets = 1U << enumerators(Rule{}).size();

  constexpr Pruning() = default;
  // REQUIRES a number below `subsets`. 0 has no rule.
  static constexpr Pruning subset(std::uint32_t number) { return Pruning(number); }

  constexpr bool has(Rule rule) const { return (bits_ & bit(rule)) != 0; }
  constexpr Pruning with(Rule rule) const { return Pruning(bits_ | bit(rule)); }
  constexpr Pruning without(Rule rule) const { return Pruning(bits_ & ~bit(rule)); }

 private:
  constexpr explicit Pruning(std::uint32_t bits) : bits_(bits) {}
  static constexpr std::uint32_t bit(Rule rule) { return 1U << static_cast<std::uint32_t>(rule); }

  std::uint32_t bits_ = subsets - 1;
};

}  // namespace ballast::history
