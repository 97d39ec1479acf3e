// Phrases and tables about a sweep that the terminal, summary.md and junit.xml share.
#pragma once

#include <string>
#include <vector>

#include "sim/output/result.h"
#include "sim/sweep/result.h"

namespace ballast {

// The verdict in capitals, or missed_word.
std::string verdict_word(const SweepResult& result);

// "0 violations in 1,000 runs: failure probability < 0.3 % per run, at 95 % confidence".
// If the corpus decides the verdict, the claim begins with that.
std::string claim(const SweepResult& result);
// The runs of one failure among those with a verdict: "12 of 10,000 runs (95 % interval 0.06 % to
// 0.21 %)".
std::string share(const FailureKind& kind, const CellTotals& all);
// The checks that no run decided, the inconclusive runs and the starved runs, a sentence each.
std::vector<std::string> reservations(const SweepResult& result);
// Lists the numbers of events, operations, elections and faults, as evidence of the work done.
std::string exercised(const CellTotals& totals);
// Says how many runs had an outage, and how long it was; empty if none had one.
std::string outage_sentence(const SweepResult& result);
// The number of runs by the length of their longest outage; no rows if none had one.
ResultTable outage_table(const CellTotals& totals);

// A row for each cell, up to `most`: the columns of grid.csv, and a few of them for people.
ResultTable cell_table(const SweepResult& result, std::size_t most);
// A row for each of these cells and each metric that was asked for or says more than cell_table().
ResultTable metric_table(const SweepResult& result, std::size_t most);
// All metrics of a cell, for files.
ResultRow metric_columns(const SweepPlan& plan, const CellTotals& cell);
// Describes the outcome of a corpus entry.
std::string to_text(const CorpusCase& each);
// Explains why a sweep stopped early; empty if it finished all runs.
std::string shortfall(const SweepPart& part);

}  // namespace ballast
