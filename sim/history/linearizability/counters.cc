// Refutes a counter history by lower and upper bounds on each read.
#include <algorithm>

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
bool is_small(const History& history, const std::vector<std::uint32_t>& operations, Word first) {
  auto magnitude = static_cast<std::uint64_t>(first < 0 ? -first : first);
  for (const std::uint32_t index : operations) {
    const RecordedOperation& op = history.operations[index];
    if (op.action != Action::add) continue;
    magnitude += static_cast<std::uint64_t>(op.argument < 0 ? -op.argument : op.argument);
    if (magnitude > static_cast<std::uint64_t>(Values::max_integer)) return false;
  }
  return true;
}

}  // namespace

Direct refute_counter(const History& history, const std::vector<std::uint32_t>& operations) {
  const Word initial = history.initial_of(operations);
  const Word first = initial == nil ? 0 : initial;
  if (!is_small(history, operations, first)) return {};
  const Object object = make_object(history, operations);
  // For each read: the completed additions and the bounds at the time of its call.
  std::vector<Sums> over_before(object.steps.size());
  std::vector<Bounds> bounds_before(object.steps.size(), Bounds(first));
  Sums over;
  Sums begun;
  Bounds bounds(first);
  for (const ObjectEvent& event : object.events) {
    const RecordedOperation& op = history.operations[object.steps[event.step].operation];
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
