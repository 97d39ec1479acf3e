// Decides whether a recorded failure is fixed.
#pragma once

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
  // These records hold, whatever the others do. Each number is an index.
  std::vector<std::size_t> held_records;
};

// The record without its expectation, and without the faults that had not fired when it failed.
Repro failing_schedule(Repro record);

// Runs one scenario. This is where a caller shows progress, or heeds an interrupt.
using FixRunner = std::function<RunOutcome(const Scenario&)>;

// Runs the records of one failure with the present code. The failure is fixed if no record is
// violated, if one holds, and if none violates the property with other seeds: a change that only
// shifts the timing also makes the recorded seed pass. REQUIRES at least one record.
FixTrial try_fix(const std::vector<Repro>& records, const FixRunner& run_one);

}  // namespace ballast
