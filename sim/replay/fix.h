// Decides whether a recorded failure is fixed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "sim/output/files/repro.h"
#include "sim/replay/corpus.h"

namespace ballast {

struct FixTrial {
  CorpusResult result = CorpusResult::inconclusive;  // or held, or regression
  // The run that decided.
  Scenario scenario;
  RunOutcome outcome;
  std::size_t record = 0;         // the index of the record that it stems from
  bool is_exact = false;          // its faults follow the recorded events, and not only the times
  bool continued = false;         // it goes on after the recorded end, without the faults
  std::uint64_t other_seeds = 0;  // with which it was repeated

  // The members below are about all records.
  struct Held {
    std::size_t record = 0;
    RunOutcome outcome;  // This is the outcome of the exact schedule.
  };
  std::vector<Held> held_records;  // These hold, whatever the others do.
  // These shrunk runs are still violated, but not with what the scenario itself has written.
  std::vector<std::size_t> unfair_records;
  std::uint64_t runs = 0;
  bool is_interrupted = false;

  bool holds(std::size_t index) const {
    return std::ranges::contains(held_records, index, &Held::record);
  }
};

// The record without its expectation, and without the faults that had not fired when it failed.
Repro failing_schedule(Repro record);

// Hears after each run which percentage of the budget is spent.
using FixProgress = std::function<void(std::uint64_t percent)>;

// Runs the records of one failure with the present code. The failure is fixed if no record is
// violated, if one holds, and if none violates the property with other seeds: a change that only
// shifts the timing also makes the recorded seed pass. A budget of work limits those seeds, and
// most of it goes to the shrunk runs. If the work is cancelled, the result is inconclusive unless
// some record was violated. REQUIRES at least one record, and that the run that was found comes
// last.
FixTrial try_fix(const std::vector<Repro>& records, const FixProgress& progress = {});

}  // namespace ballast
