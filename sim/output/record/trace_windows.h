// Chooses the records that a trace keeps if the run has more than its cap.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/kernel/observer.h"

namespace ballast {

// The records from `begin` up to `end`. The first record of a run has the number 0.
struct TraceWindow {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

struct TraceSelection {
  std::vector<TraceWindow> windows;  // They are ascending, not empty, and do not touch.
  // A step's state is captured before its first record, so capturing starts this many records
  // before a window.
  std::uint64_t lead = 0;
};

// Counts the records of a run, and notes where its faults begin and end. A second run can then keep
// the records that matter.
class TraceSurvey {
 public:
  void count(const Occurrence& seen);
  std::uint64_t records() const { return records_; }

  // Both select exactly `cap` records, or all if there are no more. REQUIRES cap > 0.
  //
  // The beginning and the end of each fault get windows of one length, of which a quarter lies
  // before them. The end of the run gets as many records. Half of the cap goes to a window around
  // the record of a `violation`. If the windows would be too short to read, only some faults get
  // one.
  TraceSelection around_faults(std::uint64_t cap,
                               std::optional<std::uint64_t> violation = {}) const;
  // Selects one window that has the record in its middle, as far as the ends of the run allow.
  TraceSelection around(std::uint64_t record, std::uint64_t cap) const;

 private:
  std::uint64_t records_ = 0;
  std::vector<std::uint64_t> fault_records_;
  EventId event_;
  std::uint64_t first_record_of_event_ = 0;
  std::uint64_t longest_event_ = 0;
};

// These occurrences show that a fault begins or ends. So does each `booted` but a node's first.
inline constexpr OccurrenceMask traced_faults =
    mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::paused) |
    mask_of(OccurrenceKind::resumed) | mask_of(OccurrenceKind::cut) |
    mask_of(OccurrenceKind::healed) | mask_of(OccurrenceKind::clock_set) |
    mask_of(OccurrenceKind::imposed) | mask_of(OccurrenceKind::lifted) |
    mask_of(OccurrenceKind::damaged) | mask_of(OccurrenceKind::refused);

}  // namespace ballast
