#include "sim/history/linearizability/object.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <tuple>

#include "sim/base/assert.h"

namespace ballast::history {
namespace {

struct Return {
  std::uint32_t rank = 0;
  StepIndex step;
  friend bool operator>(const Return& a, const Return& b) { return a.rank > b.rank; }
};

// Allocates the lowest free place.
class Places {
 public:
  Place take() {
    std::size_t word = 0;
    while (word < free_.size() && free_[word] == 0) ++word;
    if (word == free_.size()) free_.push_back(~std::uint64_t{0});
    const Place place(word * 64 + static_cast<std::size_t>(std::countr_zero(free_[word])));
    free_[word] &= free_[word] - 1;
    count_ = std::max<std::size_t>(count_, place + 1);
    return place;
  }
  void give(Place place) { free_[place / 64] |= std::uint64_t{1} << (place % 64); }
  std::size_t count() const { return count_; }

 private:
  std::vector<std::uint64_t> free_;
  std::size_t count_ = 0;
};

// All that a model reads of an unknown operation.
using Signature = std::tuple<Action, Word, Word, std::int64_t>;

Signature signature_of(const RecordedOperation& operation) {
  const bool owned = operation.action == Action::acquire || operation.action == Action::release;
  return {operation.action, operation.argument, operation.expected, owned ? operation.owner : 0};
}

}  // namespace

Object make_object(const History& history, const OperationList& operations, bool joins_kinds) {
  Object object{&history, {}, {}};
  object.steps.reserve(operations.size());
  object.events.reserve(operations.size() * 2);
  std::map<Signature, KindIndex> kinds;
  Places places;
  std::vector<Return> open;  // This is a heap, with the next to return in front.
  const auto end_until = [&](std::uint32_t rank) {
    while (!open.empty() && open.front().rank < rank) {
      ObjectStep& step = object.steps[open.front().step];
      step.returned = object.events.add({open.front().step, true});
      places.give(step.place);
      std::pop_heap(open.begin(), open.end(), std::greater<>());
      open.pop_back();
    }
  };
  std::uint32_t last_call = 0;
  for (const OperationIndex index : operations) {
    const RecordedOperation& operation = history.operations[index];
    SIM_ASSERT(last_call <= operation.called && operation.called < operation.returned,
               "operations come in the order of their calls, and return after them");
    last_call = operation.called;
    end_until(operation.called);
    ObjectStep step{index, object.events.add({object.steps.fresh(), false}), {}, {}, {}};
    if (operation.known()) {
      step.place = places.take();
      open.push_back({operation.returned, object.steps.fresh()});
      std::push_heap(open.begin(), open.end(), std::greater<>());
    } else {
      const KindIndex fresh(object.kinds);
      step.kind = joins_kinds ? kinds.emplace(signature_of(operation), fresh).first->second : fresh;
      if (step.kind == fresh) ++object.kinds;
    }
    object.steps.add(step);
  }
  end_until(never);
  SIM_ASSERT(open.empty(), "each known operation has a return");
  object.places = places.count();
  return object;
}

Object preceded(Object object, std::uint32_t count) {
  if (count == 0) return object;
  Object longer{object.history, {}, {}, object.places, object.kinds};
  for (const StepIndex step : indexes<StepIndex>(count))
    longer.steps.add(
        {{}, longer.events.add({step, false}), longer.events.add({step, true}), {}, {}});
  for (ObjectStep step : object.steps) {
    step.called = Position(step.called + count * 2);
    if (step.known()) step.returned = Position(step.returned + count * 2);
    longer.steps.add(step);
  }
  for (const ObjectEvent& event : object.events)
    longer.events.add({StepIndex(event.step + count), event.is_return});
  return longer;
}

}  // namespace ballast::history
