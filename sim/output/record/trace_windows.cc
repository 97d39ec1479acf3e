#include "sim/output/record/trace_windows.h"

#include <algorithm>

#include "sim/base/sort.h"

namespace ballast {
namespace {

// Five Raft nodes under the README's load make this many records in half a second, which is long
// enough for a failover.
constexpr std::uint64_t shortest_useful_window = 2000;

bool begins_or_ends_fault(const Occurrence& seen) {
  if (seen.what == OccurrenceKind::booted) return seen.incarnation.value > 1;
  return (mask_of(seen.what) & traced_faults) != 0 && seen.sentence != cpu_overloaded;
}

std::vector<TraceWindow> union_of(std::vector<TraceWindow> windows) {
  sort_by(windows, [](const TraceWindow& each) { return each.begin; });
  std::vector<TraceWindow> merged;
  for (const TraceWindow& each : windows) {
    if (!merged.empty() && each.begin <= merged.back().end) {
      merged.back().end = std::max(merged.back().end, each.end);
    } else if (each.begin < each.end) {
      merged.push_back(each);
    }
  }
  return merged;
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

TraceSelection TraceSurvey::around_faults(std::uint64_t cap,
                                          std::optional<std::uint64_t> violation) const {
  cap = std::min(cap, records_);
  const std::uint64_t for_violation = violation ? cap / 2 : 0;
  const std::uint64_t max_marks =
      std::max<std::uint64_t>((cap - for_violation) / shortest_useful_window, 1);
  std::vector<std::uint64_t> marks(std::min<std::uint64_t>(fault_records_.size(), max_marks));
  for (std::size_t i = 0; i < marks.size(); ++i)
    marks[i] = fault_records_[i * fault_records_.size() / marks.size()];

  const auto windows_of = [&](std::uint64_t length, std::uint64_t at_end) {
    std::vector<TraceWindow> windows;
    if (violation) windows = around(*violation, for_violation).windows;
    for (const std::uint64_t mark : marks) {
      const std::uint64_t begin = mark - std::min(mark, length / 4);
      windows.push_back({begin, std::min(begin + length, records_)});
    }
    windows.push_back({records_ - at_end, records_});
    return union_of(std::move(windows));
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
