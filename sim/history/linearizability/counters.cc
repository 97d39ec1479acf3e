// Decides the history of a counter by bounds on each read, or by the sums that additions return.
#include <algorithm>
#include <tuple>

#include "sim/base/assert.h"
#include "sim/history/linearizability/direct.h"

namespace ballast::history {
namespace {

struct Sums {
  Word raised = 0;   // by positive additions
  Word lowered = 0;  // by negative ones

  void add(Word amount) { (amount < 0 ? lowered : raised) += amount; }
};

// The bounds that completed reads put on later ones. An addition must fall between two reads if it
// began after the first returned and ended before the second began. An addition that overlaps
// either read may fall between them.
class Bounds {
 public:
  // Before anything is added the sum is `first`.
  explicit Bounds(Word first)
      : least_(first), least_raised_(first), most_(first), max_lowered_(first) {}
  // Records a read. `over` sums the additions that ended before its call, and `begun` those that
  // began before its return.
  void saw(Word sum, const Sums& over, const Sums& begun) {
    least_ = std::max(least_, sum - over.lowered);
    least_raised_ = std::max(least_raised_, sum - over.lowered - begun.raised);
    most_ = std::min(most_, sum - over.raised);
    max_lowered_ = std::min(max_lowered_, sum - over.raised - begun.lowered);
  }
  // Whether a later read may return `sum`. The arguments are those of saw().
  bool allow(Word sum, const Sums& over, const Sums& begun) const {
    return sum >= std::max(least_, least_raised_ + over.raised) + begun.lowered &&
           sum <= std::min(most_, max_lowered_ + over.lowered) + begun.raised;
  }

 private:
  Word least_;
  Word least_raised_;  // excludes the positive additions
  Word most_;
  Word max_lowered_;
};

// Whether no sum can overflow.
bool is_small(const History& history, const OperationList& operations, Word first) {
  auto magnitude = static_cast<std::uint64_t>(first < 0 ? -first : first);
  for (const OperationIndex index : operations) {
    const RecordedOperation& op = history.operations[index];
    if (op.action != Action::add) continue;
    magnitude += static_cast<std::uint64_t>(op.argument < 0 ? -op.argument : op.argument);
    if (magnitude > static_cast<std::uint64_t>(Values::max_integer)) return false;
  }
  return true;
}

// An answered operation has taken the counter from one sum to another. A read leaves it as it is.
struct SeenSums {
  Word before;
  Word after;
  OperationIndex operation;
  // This is the earliest return of this operation and all that follow it.
  std::uint32_t earliest_return = never;
  Word gap = 0;  // Unknown additions must account for this much since the previous operation.
  std::size_t candidates = 0;  // So many unknown additions were called in time for the gap.
  OperationList filling = {};
};

// Counts the candidates of each gap. Returns false if some gap and those before it need more than
// all their candidates add. `unknown` is ordered by call.
bool count_candidates(const History& history, std::vector<SeenSums>& answered,
                      const OperationList& unknown) {
  std::size_t called = 0;
  Word surplus = 0;
  for (SeenSums& each : answered) {
    for (; called < unknown.size(); ++called) {
      const RecordedOperation& addition = history.operations[unknown[called]];
      if (addition.called > each.earliest_return) break;
      surplus += addition.argument;
    }
    each.candidates = called;
    surplus -= each.gap;
    if (surplus < 0) return false;
  }
  return true;
}

// Moves unknown additions that sum to the gap, and were called in time, to its filling. Returns
// false if there are none. It prefers those at the front of `unknown`.
bool fill_gap(const History& history, SeenSums& seen, OperationList& unknown) {
  const auto amount_of = [&](OperationIndex addition) {
    return static_cast<std::size_t>(history.operations[addition].argument);
  };
  const auto wanted = static_cast<std::size_t>(seen.gap);
  // For each sum, this holds the last addition of some subset that has this sum.
  OperationList last_addition(wanted + 1);
  for (const OperationIndex each : unknown) {
    if (last_addition[wanted] != never) break;
    if (history.operations[each].called > seen.earliest_return) continue;
    for (std::size_t sum = wanted; sum >= amount_of(each); --sum) {
      const std::size_t rest = sum - amount_of(each);
      if (last_addition[sum] == never && (rest == 0 || last_addition[rest] != never))
        last_addition[sum] = each;
    }
  }
  if (last_addition[wanted] == never) return false;
  seen.filling.clear();
  for (std::size_t sum = wanted; sum > 0; sum -= amount_of(seen.filling.back())) {
    seen.filling.push_back(last_addition[sum]);
    SIM_ASSERT(seen.filling.back().exists(), "what is left of a reachable sum is reachable");
    std::erase(unknown, seen.filling.back());
  }
  return true;
}

// Fills the gaps one by one. If the others have left nothing for a gap, it chooses first in the
// next attempt. A gap that cannot be filled even then refutes the history.
SearchStatus fill_greedily(const History& history, std::vector<SeenSums*> gaps,
                           const OperationList& unknown, Word attempts) {
  for (Word attempt = 0; attempt < attempts; ++attempt) {
    OperationList left = unknown;
    auto gap = gaps.begin();
    while (gap != gaps.end() && fill_gap(history, **gap, left)) ++gap;
    if (gap == gaps.end()) return SearchStatus::yes;
    if (gap == gaps.begin()) return SearchStatus::no;
    std::rotate(gaps.begin(), gap, gap + 1);
  }
  return SearchStatus::running;
}

// Shares the unknown additions, which are ordered by call, among the gaps.
SearchStatus fill_gaps(const History& history, std::vector<SeenSums>& answered,
                       OperationList unknown) {
  if (!count_candidates(history, answered, unknown)) return SearchStatus::no;
  // These bound the work. Beyond them, the search takes over, which does not mind large amounts.
  constexpr Word max_attempts = 32;
  constexpr Word max_gap_per_addition = 1 << 12;
  constexpr Word max_table_steps = 1 << 24;
  Word sum_of_gaps = 0;
  std::vector<SeenSums*> gaps;
  for (SeenSums& each : answered) {
    if (each.gap > 0) gaps.push_back(&each);
    sum_of_gaps += each.gap;
  }
  const Word additions = std::ssize(unknown) + 1;
  if (sum_of_gaps > max_gap_per_addition * additions) return SearchStatus::running;
  const Word attempts = std::min(max_attempts, max_table_steps / additions / (sum_of_gaps + 1));
  // Often only the replies were lost, and the additions took effect in the order of their calls.
  if (const SearchStatus by_age = fill_greedily(history, gaps, unknown, attempts);
      by_age != SearchStatus::running)
    return by_age;
  // Otherwise the gaps with the least choice go first. As in bin packing, they take large amounts,
  // because the small ones fit into more of the remaining gaps.
  std::ranges::stable_sort(
      gaps, {}, [](const SeenSums* each) { return std::tuple(each->candidates, each->gap); });
  std::ranges::stable_sort(unknown, {},
                           [&](OperationIndex each) { return -history.operations[each].argument; });
  return fill_greedily(history, std::move(gaps), unknown, attempts);
}

}  // namespace

Direct linearize_rising_counter(const History& history, const OperationList& operations) {
  const Word initial = history.initial_of(operations);
  const Word first = initial == nil ? 0 : initial;
  if (!is_small(history, operations, first)) return {};
  std::vector<SeenSums> answered;
  OperationList unknown;
  for (const OperationIndex each : operations) {
    const RecordedOperation& op = history.operations[each];
    const bool adds = op.action == Action::add;
    if (adds && (op.argument <= 0 || (op.known() && op.result == nil))) return {};
    const Word seen = op.result == nil ? 0 : op.result;
    if (seen < 0 || seen > Values::max_integer) return {};
    if (op.known()) answered.push_back({seen - (adds ? op.argument : 0), seen, each});
    if (!op.known() && adds) unknown.push_back(each);
  }
  const auto call_of = [&](OperationIndex each) { return history.operations[each].called; };
  std::ranges::stable_sort(unknown, {}, call_of);
  std::ranges::stable_sort(answered, {}, [&](const SeenSums& each) {
    return std::tuple(each.after, each.before, call_of(each.operation));
  });

  std::uint32_t earliest_return = never;
  for (std::size_t i = answered.size(); i-- > 0;) {
    const RecordedOperation& op = history.operations[answered[i].operation];
    answered[i].gap = answered[i].before - (i == 0 ? first : answered[i - 1].after);
    if (earliest_return < op.called || answered[i].gap < 0) return Direct::no();
    answered[i].earliest_return = earliest_return = std::min(earliest_return, op.returned);
  }
  if (const SearchStatus filled = fill_gaps(history, answered, std::move(unknown));
      filled != SearchStatus::yes)
    return {filled, {}, {}};
  OperationList order;
  for (const SeenSums& each : answered) {
    order.insert(order.end(), each.filling.begin(), each.filling.end());
    order.push_back(each.operation);
  }
  return Direct::yes(std::move(order));
}

Direct refute_counter(const History& history, const OperationList& operations) {
  const Word initial = history.initial_of(operations);
  const Word first = initial == nil ? 0 : initial;
  if (!is_small(history, operations, first)) return {};
  const Object object = make_object(history, operations);
  // For each read: the completed additions and the bounds at the time of its call.
  ByIndex<StepIndex, Sums> over_before(object.steps.size());
  ByIndex<StepIndex, Bounds> bounds_before(object.steps.size(), Bounds(first));
  Sums over;
  Sums begun;
  Bounds bounds(first);
  for (const ObjectEvent& event : object.events) {
    const RecordedOperation& op = object.operation(event.step);
    if (op.action == Action::add) {
      (event.is_return ? over : begun).add(op.argument);
    } else if (!event.is_return) {
      over_before[event.step] = over;
      bounds_before[event.step] = bounds;
    } else {
      const Word seen = op.result == nil ? 0 : op.result;
      const Sums& before = over_before[event.step];
      if (!bounds_before[event.step].allow(seen, before, begun)) {
        return Direct::no({object.steps[event.step].operation});
      }
      bounds.saw(seen, before, begun);
    }
  }
  return {};
}

}  // namespace ballast::history
