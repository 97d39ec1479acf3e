// Phrases and tables about a sweep that the terminal, summary.md and junit.xml share.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/output/result.h"
#include "sim/sweep/result.h"

namespace ballast {

// Returns the first word of the headline: the verdict in capitals, or missed_word.
std::string verdict_word(const SweepResult& result);

// Returns the rest of the headline, such as "0 violations in 1,000 runs: failure probability < 0.3
// % per run, at 95 % confidence". If something else than a violation has failed the sweep, the
// text reports that instead of a probability. Runs that held without random faults give none.
std::string headline_claim(const SweepResult& result);
// Returns the words that follow a headline whose first word alone would mislead about the exit
// code, such as "as expected". It is empty if there is no need.
std::string standing_of(const SweepResult& result);
// Whether SweepTotals::kinds has the failure that has broken this claim.
bool is_counted_violation(const CellClaim& claim);
// Whether a claim lacks runs in a cell with violations, which end their runs early.
bool is_left_by_violations(const CellClaim& claim, const SweepResult& result);
// Says how many of the held or violated runs have this failure: "12 of 10,000 runs (95 % interval
// 0.06 % to 0.21 %)". A grid gets no interval.
std::string failure_share_text(const FailureKind& kind, const SweepResult& result);
// For a grid with a violation, these name the cells with and without one, in a sentence and in a
// map. Otherwise both are empty.
std::string safe_cells_sentence(const SweepResult& result);
ResultTable safety_map(const SweepResult& result);
// Returns each note on the scenarios once; see distinct_notes().
std::vector<Note> notes_of_cells(const SweepPlan& plan);
// Returns what the headline leaves out: open claims, runs that were left out, checks that no run
// decided, and faults that met no request.
std::vector<Note> reservations(const SweepResult& result);
// Says where the faults came from, and how many of each kind have fired.
std::string faults_text(const SweepResult& result);
// Names the cells with the lowest and the highest value of the first metric that the user has asked
// for. Returns an empty string if there is no such metric, or only one cell.
std::string extremes_sentence(const SweepResult& result);
// Lists the numbers of events, operations, elections and faults, as evidence of the work done.
std::string exercised_text(const CellTotals& totals);
// Gives the median and the maximum of the runs' longest outages, and counts the runs that ended in
// an outage or without a leader. Returns an empty string if there is nothing to report.
std::string outage_sentence(const SweepResult& result);
// Returns a histogram of the longest outage of each run, without its empty buckets.
ResultTable outage_table(const CellTotals& totals);

// Returns the cells for people, with the metrics that were asked for or else the usual ones. The
// table fits a terminal, or with `full_rows` has a row for each of so many cells.
ResultTable cell_table(const SweepResult& result, std::optional<std::size_t> full_rows = {});
// Returns a row for each metric and each of the first `max_cells` cells. Unless the user has asked
// for them, it omits pooled metrics and uneventful values, such as zero lost writes. A grid
// that asks for metrics gets no rows, because cell_table() has them.
ResultTable metric_table(const SweepResult& result, std::size_t max_cells);
// Says how far a sweep came and why it stopped: "40 of 100: time ran out". Returns an empty string
// if it ended because all runs were done.
std::string early_stop_text(const SweepPart& part);

}  // namespace ballast
