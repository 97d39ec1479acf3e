// Decides whether a recorded failure is fixed.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/output/files/repro.h"
#include "sim/replay/corpus.h"

namespace ballast {

struct FixTrial {
  CorpusResult result = CorpusResult::inconclusive;  // or held, or regression
  // The run that decided. If it held, its scenario is fit for the corpus.
  Scenario scenario;
  RunOutcome outcome;
  std::size_t record = 0;         // the index of the record that it stems from
  bool continued = false;         // it goes on after the recorded end, without the faults
  std::uint64_t other_seeds = 0;  // with which it was repeated
};

// Runs the records of one failure with the present code. The failure is fixed if no record is
// violated, if one holds, and if none violates the property with other seeds: a change that only
// shifts the timing also makes the recorded seed pass. REQUIRES at least one record.
FixTrial try_fix(const std::vector<Repro>& records);

}  // namespace ballast
