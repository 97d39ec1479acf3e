#include "sim/output/record/trace_windows.h"

#include <algorithm>
#include <span>

namespace ballast {
namespace {

// Five Raft nodes under the README's load make this many records in half a second, which is long
// enough for a failover.
constexpr std::uint64_t shortest_useful_window = 2000;

bool begins_or_ends_fault(const Occurrence& seen) {
  if (seen.what == OccurrenceKind::booted) return seen.incarnation.value > 1;
  return (mask_of(seen.what) & traced_faults) != 0 && seen.sentence != cpu_overloaded;
}

// Returns the union of a window of `length` around each mark, and of the `last` one.
std::vector<TraceWindow> merged_windows(std::span<const std::uint64_t> marks, std::uint64_t length,
                                        TraceWindow last) {
  std::vector<TraceWindow> windows;
  const auto add = [&](TraceWindow window) {
    if (window.begin >= window.end) return;
    if (!windows.empty() && window.begin <= windows.back().end) {
      windows.back().end = window.end;
    } else {
      windows.push_back(window);
    }
  };
  for (const std::uint64_t mark : marks) {
    const std::uint64_t begin = mark - std::min(mark, length / 4);
    add({begin, std::min(begin + length, last.begin)});
  }
  add(last);
  return windows;
}

// Returns the greatest n up to `cap` for which windows_for(n) have at most `cap` records.
// REQUIRES that those of 0 do, and that the windows grow with n.
template <class WindowsFor>
std::uint64_t longest_that_fits(std::uint64_t cap, WindowsFor windows_for) {
  std::uint64_t fitting = 0;
  for (std::uint64_t too_long = cap + 1; too_long - fitting > 1;) {
    const std::uint64_t middle = (fitting + too_long) / 2;
    std::uint64_t records = 0;
    for (const TraceWindow& each : windows_for(middle)) records += each.end - each.begin;
    (records <= cap ? fitting : too_long) = middle;
  }
  return fitting;
}

}  // namespace

void TraceSurvey::count(const Occurrence& seen) {
  if (seen.event != event_) {
    event_ = seen.event;
    first_record_of_event_ = records_;
  }
  // Faults in quick succession, such as the crashes of a whole rack, share a window.
  if (begins_or_ends_fault(seen) &&
      (fault_records_.empty() || records_ - fault_records_.back() > shortest_useful_window / 2))
    fault_records_.push_back(records_);
  ++records_;
  longest_event_ = std::max(longest_event_, records_ - first_record_of_event_);
}

TraceSelection TraceSurvey::around_faults(std::uint64_t cap, bool ends_in_violation) const {
  cap = std::min(cap, records_);
  const std::uint64_t reserved_for_end = ends_in_violation ? cap / 2 : 0;
  const std::uint64_t max_marks =
      std::max<std::uint64_t>((cap - reserved_for_end) / shortest_useful_window, 1);
  std::vector<std::uint64_t> marks(std::min<std::uint64_t>(fault_records_.size(), max_marks));
  for (std::size_t i = 0; i < marks.size(); ++i)
    marks[i] = fault_records_[i * fault_records_.size() / marks.size()];

  const auto windows_of = [&](std::uint64_t length, std::uint64_t at_end) {
    return merged_windows(marks, length, {records_ - std::max(at_end, reserved_for_end), records_});
  };
  const std::uint64_t length =
      longest_that_fits(cap, [&](std::uint64_t each) { return windows_of(each, each); });
  // The few records that cannot be shared equally go to the end.
  const std::uint64_t at_end =
      longest_that_fits(cap, [&](std::uint64_t each) { return windows_of(length, each); });
  return {windows_of(length, at_end), longest_event_};
}

TraceSelection TraceSurvey::around(std::uint64_t record, std::uint64_t cap) const {
  const std::uint64_t end = std::min(records_, std::max(record + cap / 2, cap));
  return {{{end - std::min(end, cap), end}}, longest_event_};
}

}  // namespace ballast
