#include "sim/history/linearizability/witness.h"

#include <algorithm>

#include "sim/base/sort.h"
#include "sim/history/sequential_object.h"

namespace ballast::history {
namespace {

bool only_looks(const RecordedOperation& op) {
  return op.action == Action::read || op.outcome == Observed::refused;
}

// Selects the read-only operations that keep their log position.
enum class Looks : std::uint8_t { logged, none };

class LogOrder {
 public:
  LogOrder(const History& history, const SequentialObject& machine)
      : history_(history), machine_(machine) {}

  bool find(const OperationList& operations, Looks by_log) {
    if (!collect(operations, by_log)) return false;
    order_.reserve(operations.size());
    for (std::size_t i = 0; i < placed_.size(); ++i) {
      if (i + ahead < placed_.size()) fetch(history_.operations[placed_[i + ahead].index]);
      if (!looks_.empty()) look(first_return_[i]);
      if (!follow(OperationIndex(placed_[i].index))) return false;
    }
    look(never);
    return open_.empty();
  }
  OperationList take() { return std::move(order_); }

 private:
  static constexpr std::size_t ahead = 32;

  bool collect(const OperationList& operations, Looks by_log) {
    placed_.reserve(operations.size());
    for (std::size_t i = 0; i < operations.size(); ++i) {
      look_ahead(history_, operations, i);
      const RecordedOperation& op = history_.operations[operations[i]];
      const bool looks = only_looks(op);
      if (op.slot != never && (!looks || by_log == Looks::logged)) {
        placed_.push_back({op.slot, operations[i]});
      } else if (op.known()) {
        if (!looks) return false;
        looks_.push_back(operations[i]);
      }
    }
    sort_ascending(placed_);
    if (!looks_.empty()) set_first_returns();
    return true;
  }

  void set_first_returns() {
    std::uint32_t first = never;
    first_return_.resize(placed_.size());
    for (std::size_t i = placed_.size(); i-- > 0;) {
      first = std::min(first, history_.operations[placed_[i].index].returned);
      first_return_[i] = first;
    }
  }

  // Applies the next logged operation. Returns false if that contradicts the history.
  bool follow(OperationIndex operation) {
    const RecordedOperation& op = history_.operations[operation];
    // A predecessor was called after this operation returned.
    if (op.returned < latest_call_) return false;
    // A read that returned before this operation was called must already be placed.
    if (earliest_ < op.called) return false;
    if (!machine_.apply(op)) return !op.known();  // an unknown operation may be refused
    latest_call_ = std::max(latest_call_, op.called);
    order_.push_back(operation);
    return true;
  }

  // Places each unlogged read that matches the current state and was called before `before`, the
  // first return in the rest of the log. Going by call order respects real time among the reads.
  void look(std::uint32_t before) {
    earliest_ = never;
    const auto sees = [this](OperationIndex operation) {
      const RecordedOperation& op = history_.operations[operation];
      if (op.called < earliest_ && machine_.apply(op)) {
        order_.push_back(operation);
        return true;
      }
      earliest_ = std::min(earliest_, op.returned);
      return false;
    };
    std::erase_if(open_, sees);
    for (; next_ < looks_.size(); ++next_) {
      look_ahead(history_, looks_, next_);
      if (history_.operations[looks_[next_]].called >= before) return;
      if (!sees(looks_[next_])) open_.push_back(looks_[next_]);
    }
  }

  const History& history_;
  SequentialObject machine_;
  std::vector<SortEntry> placed_;  // the logged operations, by slot
  std::uint32_t latest_call_ = 0;
  OperationList looks_;                      // unlogged reads, by call
  std::vector<std::uint32_t> first_return_;  // the earliest return from each position on
  std::size_t next_ = 0;                     // index into looks_
  OperationList open_;                       // reads that wait for their state, by call
  std::uint32_t earliest_ = never;           // the earliest return in open_
  OperationList order_;
};

}  // namespace

std::optional<OperationList> witness_by_log(const History& history, Model model,
                                            const OperationList& operations) {
  for (const Looks by_log : {Looks::logged, Looks::none}) {
    LogOrder log(history, SequentialObject(model, history.values, history.initial_of(operations)));
    if (log.find(operations, by_log)) return log.take();
  }
  return std::nullopt;
}

}  // namespace ballast::history
