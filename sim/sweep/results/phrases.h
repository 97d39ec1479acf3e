// Phrases about a sweep that the terminal, summary.md and junit.xml share.
#pragma once

#include <string>
#include <vector>

#include "sim/sweep/result.h"

namespace ballast {

// "0 violations in 1,000 runs: failure probability < 0.3 % (95 %) of a run under this profile".
// If the corpus decides the verdict, the claim begins with that.
std::string claim(const SweepResult& result);
// The runs of one failure among those with a verdict: "12 of 10,000 runs (95 % interval 0.06 % to
// 0.21 %)".
std::string share(const FailureKind& kind, const CellTotals& all);
// The checks that no run decided, the inconclusive runs and the starved runs, a sentence each.
std::vector<std::string> reservations(const SweepResult& result);
// Lists the numbers of events, operations, elections and faults, as evidence of the work done.
std::string exercised(const CellTotals& totals);
// The share of the requests of a cell that failed: "16.2 %"; "-" if there were none.
std::string failed_share(const LatencyFigures& latency);
// The share of the requests of a cell that were open at the end of their run.
std::string open_share(const CellTotals& totals);
// Operations that returned ok per second of the workload: "96.5".
std::string ok_per_second(const CellTotals& totals);
// Describes the outcome of a corpus entry.
std::string to_text(const CorpusCase& each);
// Explains why a sweep stopped early; empty if it finished all runs.
std::string shortfall(const SweepPart& part);

}  // namespace ballast
