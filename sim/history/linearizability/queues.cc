// Linearizes a queue whose values are distinct.
//
// The order of the values must agree with real time at both ends: a precedes b if the enqueue of a
// ends before that of b begins, and likewise for dequeues. Two interval orders that disagree on no
// pair have a common extension, and each operation takes effect as early as that order allows. An
// empty dequeue splits the values into those already gone and those not yet enqueued. An unknown
// dequeue may take a value that no known dequeue took.
#include <algorithm>
#include <functional>
#include <initializer_list>
#include <limits>

#include "sim/base/assert.h"
#include "sim/base/sort.h"
#include "sim/history/linearizability/direct.h"

namespace ballast::history {
namespace {

// Calls and returns lie at multiples of four. An empty dequeue takes effect two after an event,
// which leaves one moment before it and one after it for other operations.
using Moment = std::uint64_t;
constexpr Moment never_ends = std::numeric_limits<Moment>::max();
constexpr Moment at_event(Position position) { return (Moment{position} + 1) * 4; }
constexpr Moment after_event(std::size_t position) { return (Moment{position} + 1) * 4 + 2; }

struct Interval {
  Moment call = 0;
  Moment end = never_ends;
};

// The enqueue and the dequeue of one value. A value that stays is dequeued at infinity.
struct Delivery {
  StepIndex enqueue;
  StepIndex dequeue;
  Interval in;
  Interval out{never_ends, never_ends};

  bool is_taken() const { return dequeue != never; }
  bool certain = true;      // false if the outcome of the enqueue is unknown
  Moment due = never_ends;  // an unknown dequeue called before this moment must take the value
};

class Queue {
 public:
  Queue(const History& history, const OperationList& operations) : history_(history) {
    for (const Word value : history.values.elements(history.initial_of(operations))) {
      RecordedOperation enqueue;
      enqueue.action = Action::enqueue;
      enqueue.outcome = Observed::ok;
      enqueue.argument = value;
      first_.push_back(enqueue);
    }
    object_ = preceded(make_object(history, operations), static_cast<std::uint32_t>(first_.size()));
  }

  Direct judge() {
    if (!collect()) return {};
    if (!tighten() || !find_empty_moments() || !part() || !take())
      return Direct::no(std::move(because_));
    bound();
    if (!put_in_line()) return Direct::no(std::move(because_));
    return Direct::yes(merge());
  }

 private:
  const RecordedOperation& op(StepIndex step) const {
    return step < first_.size() ? first_[step] : history_.operations[object_.steps[step].operation];
  }
  Interval interval(StepIndex step) const {
    const ObjectStep& s = object_.steps[step];
    return {at_event(s.called), s.returned == never ? never_ends : at_event(s.returned)};
  }

  // Returns false if the algorithm does not apply to these operations.
  bool collect() {
    deliveries_.reserve(object_.steps.size() / 2 + 1);
    for (const StepIndex i : object_.steps.indexes()) {
      const RecordedOperation& each = op(i);
      if (each.action == Action::enqueue) {
        Delivery& delivery = delivery_of(each.argument);
        if (each.outcome == Observed::refused || delivery.enqueue != never) return false;
        delivery.enqueue = i;
        delivery.in = interval(i);
        delivery.certain = each.known();
      } else if (each.action != Action::dequeue) {
        return false;
      } else if (each.outcome == Observed::refused) {
        empties_.push_back({0, i});
      } else if (!each.known()) {
        takers_.push_back(i);
      } else {
        Delivery& delivery = delivery_of(each.result);
        taken_twice_ |= delivery.is_taken();
        delivery.dequeue = i;
        delivery.out = interval(i);
      }
    }
    // An unknown enqueue whose value was never dequeued need not have happened.
    std::erase_if(deliveries_,
                  [](const Delivery& each) { return !each.certain && !each.is_taken(); });
    return true;
  }
  Delivery& delivery_of(Word value) {
    const std::uint32_t number = values_.number(value);
    if (number == deliveries_.size()) deliveries_.emplace_back();
    return deliveries_[number];
  }

  // A value is enqueued before it is dequeued.
  bool tighten() {
    if (taken_twice_) return false;
    for (Delivery& each : deliveries_) {
      if (each.enqueue == never || each.out.end < each.in.call) {
        blame({each.dequeue, each.enqueue});
        return false;
      }
      each.out.call = std::max(each.out.call, each.in.call);
    }
    set_due();
    return true;
  }

  // A value must have left the queue before any value that was certainly enqueued after it.
  void set_due() {
    std::vector<SortEntry> taken;  // by the call of the enqueue
    for (std::uint32_t i = 0; i < deliveries_.size(); ++i) {
      if (deliveries_[i].is_taken()) taken.push_back({deliveries_[i].in.call, i});
    }
    sort_ascending(taken);
    std::vector<Moment> first_out(taken.size() + 1, never_ends);
    for (std::size_t i = taken.size(); i-- > 0;) {
      first_out[i] = std::min(first_out[i + 1], deliveries_[taken[i].index].out.end);
    }
    for (Delivery& each : deliveries_) {
      if (each.is_taken()) continue;
      const auto later =
          std::upper_bound(taken.begin(), taken.end(), each.in.end,
                           [](Moment moment, const SortEntry& other) { return moment < other.at; });
      each.due = first_out[static_cast<std::size_t>(later - taken.begin())];
    }
  }

  // Finds the events after which the queue may be empty: it holds no value that a known dequeue
  // takes later, and enough unknown dequeues have begun to take all others. Returns false if there
  // are too few unknown dequeues in any case.
  bool find_empty_moments() {
    const std::size_t events = object_.events.size();
    std::vector<std::int32_t> held(events + 1, 0);  // changes
    for (const Delivery& each : deliveries_) {
      if (!each.is_taken() || each.in.end >= each.out.call) continue;
      ++held[position(each.in.end)];
      --held[position(each.out.call)];
    }
    std::vector<bool> no_value(events, true);
    std::int32_t holding = 0;
    for (std::size_t i = 0; i < events; ++i) {
      holding += held[i];
      no_value[i] = holding == 0;
    }
    SIM_ASSERT(holding == 0, "each value that is held is also taken");
    return count_takers(no_value);
  }
  static std::size_t position(Moment moment) { return moment / 4 - 1; }

  // The value whose enqueue ends first is due first, so unknown dequeues take values in that order.
  bool count_takers(const std::vector<bool>& no_value) {
    std::vector<SortEntry> left;  // values not known to be taken, by the ends of their enqueues
    for (std::uint32_t i = 0; i < deliveries_.size(); ++i) {
      if (!deliveries_[i].is_taken()) left.push_back({deliveries_[i].in.end, i});
    }
    sort_ascending(left);
    for (std::size_t i = 0; i < left.size(); ++i) {
      const Moment due = deliveries_[left[i].index].due;
      const bool in_time = i < takers_.size() && interval(takers_[i]).call < due;
      if (due != never_ends && !in_time) return false;
    }
    std::size_t over = left.size();       // enqueues that have ended
    std::size_t called = takers_.size();  // unknown dequeues that have begun
    next_empty_.resize(object_.events.size() + 1);
    for (std::size_t i = object_.events.size(); i-- > 0;) {
      const Moment moment = after_event(i);
      while (over > 0 && left[over - 1].at > moment) --over;
      while (called > 0 && interval(takers_[called - 1]).call > moment) --called;
      const bool may_be_empty = no_value[i] && over <= called;
      next_empty_[i] = may_be_empty ? Position(i) : next_empty_[i + 1];
    }
    return true;
  }

  // Each dequeue that found nothing takes effect at the first moment that allows it.
  bool part() {
    for (SortEntry& each : empties_) {
      const ObjectStep& step = object_.steps[StepIndex(each.index)];
      const Position after = next_empty_[step.called];
      if (after >= step.returned) {
        blame({StepIndex(each.index)});
        return false;
      }
      each.at = after_event(after);
    }
    sort_ascending(empties_);
    return true;
  }
  // Counts the empty dequeues that take effect up to `moment`.
  std::size_t empties_before(Moment moment) const {
    const auto later =
        std::upper_bound(empties_.begin(), empties_.end(), moment,
                         [](Moment at, const SortEntry& each) { return at < each.at; });
    return static_cast<std::size_t>(later - empties_.begin());
  }

  // Unknown dequeues take what is due first.
  bool take() {
    std::vector<SortEntry> due;
    for (std::uint32_t i = 0; i < deliveries_.size(); ++i) {
      Delivery& each = deliveries_[i];
      if (each.is_taken()) continue;
      const std::size_t next = empties_before(each.in.end);
      if (next < empties_.size()) each.due = std::min(each.due, empties_[next].at);
      if (each.due != never_ends) due.push_back({each.due, i});
    }
    sort_ascending(due);
    for (std::size_t i = 0; i < due.size(); ++i) {
      if (i == takers_.size() || interval(takers_[i]).call > due[i].at) return false;
      Delivery& each = deliveries_[due[i].index];
      each.dequeue = takers_[i];
      each.out = {std::max(interval(takers_[i]).call, each.in.call), never_ends};
    }
    return true;
  }

  // Narrows the intervals so that no value is in the queue during an empty dequeue.
  void bound() {
    for (Delivery& each : deliveries_) {
      const std::size_t next = empties_before(each.out.call);
      if (next > 0) each.in.call = std::max(each.in.call, empties_[next - 1].at + 1);
      if (next == empties_.size()) continue;
      each.in.end = std::min(each.in.end, empties_[next].at - 1);
      each.out.end = std::min(each.out.end, empties_[next].at - 1);
    }
  }

  // Orders the values greedily. Returns false if two values must each precede the other.
  bool put_in_line() {
    const auto by = [this](auto key) {
      std::vector<SortEntry> order(deliveries_.size());
      for (std::uint32_t i = 0; i < order.size(); ++i) order[i] = {key(deliveries_[i]), i};
      sort_ascending(order);
      return order;
    };
    const std::vector<SortEntry> by_call = by([](const Delivery& p) { return p.in.call; });
    const std::vector<SortEntry> by_in = by([](const Delivery& p) { return p.in.end; });
    const std::vector<SortEntry> by_out = by([](const Delivery& p) { return p.out.end; });
    std::vector<bool> gone(deliveries_.size(), false);
    std::vector<std::pair<Moment, std::uint32_t>> ready;  // a heap, by the call of the dequeue
    std::size_t called = 0;
    std::size_t in = 0;
    std::size_t out = 0;
    line_.reserve(deliveries_.size());
    while (line_.size() < deliveries_.size()) {
      while (gone[by_in[in].index]) ++in;
      while (gone[by_out[out].index]) ++out;
      for (; called < by_call.size(); ++called) {
        const Delivery& each = deliveries_[by_call[called].index];
        if (each.in.call > by_in[in].at) break;
        ready.emplace_back(each.out.call, by_call[called].index);
        std::push_heap(ready.begin(), ready.end(), std::greater<>());
      }
      if (ready.empty() || ready.front().first > by_out[out].at) {
        // The value that must be enqueued first is dequeued after a value that cannot be enqueued
        // yet.
        const Delivery& first_out = deliveries_[by_out[out].index];
        const Delivery& first_in = deliveries_[by_in[in].index];
        blame({first_out.dequeue, first_out.enqueue, first_in.dequeue, first_in.enqueue});
        return false;
      }
      std::pop_heap(ready.begin(), ready.end(), std::greater<>());
      line_.push_back(ready.back().second);
      gone[ready.back().second] = true;
      ready.pop_back();
    }
    return true;
  }

  void blame(std::initializer_list<StepIndex> steps) {
    for (const StepIndex step : steps) {
      if (step != never && step >= first_.size()) {
        because_.push_back(object_.steps[step].operation);
      }
    }
  }

  OperationList merge() const {
    std::vector<SortEntry> moves = empties_;
    moves.reserve(object_.steps.size());
    Moment in = 0;
    Moment out = 0;
    for (const std::uint32_t number : line_) {
      const Delivery& each = deliveries_[number];
      in = std::max(in, each.in.call);
      moves.push_back({in, each.enqueue});
    }
    in = 0;
    for (const std::uint32_t number : line_) {
      const Delivery& each = deliveries_[number];
      in = std::max(in, each.in.call);
      if (!each.is_taken()) continue;
      out = std::max({out, in, each.out.call});
      moves.push_back({out, each.dequeue});
    }
    sort_ascending(moves);  // stable: on a tie, enqueues stay in front
    OperationList witness;
    witness.reserve(moves.size());
    for (const SortEntry& each : moves) {
      if (each.index >= first_.size())
        witness.push_back(object_.steps[StepIndex(each.index)].operation);
    }
    return witness;
  }

  const History& history_;
  std::vector<RecordedOperation> first_;  // enqueues of the initial values: the first steps
  Object object_;
  WordTable values_;
  std::vector<Delivery> deliveries_;
  bool taken_twice_ = false;
  std::vector<SortEntry> empties_;    // dequeues that found nothing
  std::vector<StepIndex> takers_;     // unknown dequeues, by call
  std::vector<Position> next_empty_;  // by event: the next after which the queue may be empty
  std::vector<std::uint32_t> line_;   // of deliveries
  OperationList because_;
};

}  // namespace

Direct linearize_queue(const History& history, const OperationList& operations) {
  return Queue(history, operations).judge();
}

}  // namespace ballast::history
