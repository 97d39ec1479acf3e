// Linearizes a lock history that has no unknown operations.
#include <algorithm>
#include <limits>
#include <optional>

#include "sim/base/sort.h"
#include "sim/history/linearizability/direct.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {
namespace {

// Calls and returns lie at multiples of four, which leaves room for linearization points between
// them. Acquires and releases take effect at an event or next to one. Read-only operations take
// effect two after an event.
using Instant = std::uint64_t;
constexpr Instant unending = std::numeric_limits<Instant>::max();

using TenureIndex = Index<struct TenureTag>;
struct Tenure {
  StepIndex acquire;
  StepIndex release;
  Instant from = 0;
  Instant to = unending;
  Word token = nil;
};

class Lock {
 public:
  Lock(const History& history, Model model, const OperationList& operations)
      : history_(history),
        fenced_(model == Model::fenced_lock),
        object_(make_object(history, operations)) {
    const Holder holder = holder_of(history.initial_of(operations), history.values);
    if (holder.token != nil) grants_ = holder.token;
    if (holder.owner == nil) return;
    RecordedOperation acquire;
    acquire.action = Action::acquire;
    acquire.outcome = Observed::ok;
    acquire.owner = holder.owner;
    acquire.result = holder.token;
    first_ = acquire;
    --grants_;
    object_ = preceded(std::move(object_), 1);
  }

  Direct judge() {
    if (!is_plain()) return {};
    if (!collect() || !hand_over() || !refuse()) return Direct::no();
    return Direct::yes(merge());
  }

 private:
  struct Owner {
    Position free_from{0};  // This follows its last return.
    TenureIndex holding;
  };

  const ObjectStep& step(StepIndex i) const { return object_.steps[i]; }
  const RecordedOperation& op(StepIndex i) const {
    const OperationIndex operation = step(i).operation;
    return operation == never ? *first_ : history_.operations[operation];
  }
  Instant call(StepIndex i) const { return (Instant{step(i).called} + 1) * 4; }
  Instant end(StepIndex i) const { return (Instant{step(i).returned} + 1) * 4; }

  // Whether all outcomes are known and no owner has overlapping operations.
  bool is_plain() {
    for (const StepIndex i : object_.steps.indexes()) {
      if (!op(i).known()) return false;
      Owner& owner = owner_of(i);
      if (owner.free_from > step(i).called) return false;
      owner.free_from = step(i).returned.next();
    }
    return true;
  }
  Owner& owner_of(StepIndex i) {
    const std::uint32_t number = names_.number(op(i).owner);
    if (number == owners_.size()) owners_.emplace_back();
    return owners_[number];
  }

  // Pairs each owner's acquires and releases. Returns false if the owner contradicts itself.
  bool collect() {
    for (const StepIndex i : object_.steps.indexes()) {
      const RecordedOperation& each = op(i);
      const bool refused = each.outcome == Observed::refused;
      Owner& owner = owner_of(i);
      const bool holds = owner.holding.exists();
      if (each.action == Action::release) {
        if (refused == holds) return false;
        if (holds) holdings_[owner.holding].release = i;
        if (refused) looks_.push_back({call(i) + 2, i});
        owner.holding = {};
      } else if (refused) {
        if (holds && fenced_) return false;
        (holds ? looks_ : refused_).push_back({call(i) + 2, i});
      } else if (holds) {
        if (!again(holdings_[owner.holding], each.result)) return false;
        looks_.push_back({call(i) + 2, i});
      } else {
        owner.holding = TenureIndex(holdings_.size());
        holdings_.push_back({i, {}, 0, unending, each.result});
      }
    }
    return true;
  }
  // The holder may acquire the lock again under the same token.
  bool again(Tenure& holding, Word token) const {
    if (!fenced_ && token == nil) return false;
    if (!fenced_ && holding.token == nil) holding.token = token;
    return holding.token == token;
  }

  // Orders the holders and extends each tenure as far as possible. Returns false on an overlap.
  bool hand_over() {
    sort_by(holdings_, [this](const Tenure& each) { return step(each.acquire).returned; });
    for (std::size_t i = 0; i < holdings_.size(); ++i) {
      Tenure& next = holdings_[i];
      if (fenced_ && next.token != grants_ + static_cast<Word>(i) + 1) return false;
      next.from = call(next.acquire);
      if (next.release != never) next.to = end(next.release) - 1;
      if (i == 0) continue;
      Tenure& last = holdings_[i - 1];
      if (last.release == never || call(last.release) > end(next.acquire)) return false;
      if (last.to < next.from) continue;
      last.to = std::max(call(last.release), next.from);
      next.from = last.to + 1;
    }
    return true;
  }

  // A refused acquire must take effect while the lock is held.
  bool refuse() {
    for (SortEntry& each : refused_) {
      const auto next =
          std::upper_bound(holdings_.begin(), holdings_.end(), each.at,
                           [](Instant at, const Tenure& holding) { return at < holding.from; });
      const bool held = next != holdings_.begin() && each.at < (next - 1)->to;
      if (held) continue;
      if (next == holdings_.end() || next->from > end(StepIndex(each.index))) return false;
      each.at = next->from + 2;
    }
    return true;
  }

  OperationList merge() {
    std::vector<SortEntry> moves = std::move(looks_);
    moves.insert(moves.end(), refused_.begin(), refused_.end());
    for (const Tenure& each : holdings_) {
      moves.push_back({each.from, each.acquire});
      if (each.release != never) moves.push_back({each.to, each.release});
    }
    sort_ascending(moves);
    OperationList witness;
    witness.reserve(moves.size());
    for (const SortEntry& each : moves) {
      const OperationIndex operation = step(StepIndex(each.index)).operation;
      if (operation != never) witness.push_back(operation);
    }
    return witness;
  }

  const History& history_;
  bool fenced_;
  Object object_;
  std::optional<RecordedOperation> first_;  // the initial holder's acquire: step 0
  Word grants_ = 0;                         // grants before the first step
  WordTable names_;
  std::vector<Owner> owners_;
  std::vector<Tenure> holdings_;
  std::vector<SortEntry> looks_;    // read-only, and legal at any time of their interval
  std::vector<SortEntry> refused_;  // refused acquires of non-holders
};

}  // namespace

Direct linearize_lock(const History& history, Model model, const OperationList& operations) {
  return Lock(history, model, operations).judge();
}

}  // namespace ballast::history
