#include "sim/sweep/results/phrases.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/trials/interval.h"

namespace ballast {

namespace {

std::string claim_of_runs(const SweepResult& result) {
  const CellTotals& totals = result.sum();
  if (totals.judged() == 0) return "no run came to a verdict";
  const Interval interval = failure_probability(totals.violated, totals.judged());
  const std::vector<SweepCell>& cells = result.plan().cells;
  const bool has_profile = std::any_of(cells.begin(), cells.end(),
                                       [](const SweepCell& cell) { return !cell.profile.empty(); });
  const std::string bound = percent(interval.high, Bound::upper) + " (95 %) of a run " +
                            (has_profile ? "under this profile" : "of this scenario");
  const std::string runs = counted(totals.judged(), "run") + ": failure probability ";
  if (totals.violated == 0) return "0 violations in " + runs + "< " + bound;
  return with_commas(totals.violated) + " of " + runs + percent(interval.low, Bound::lower) +
         " to " + bound;
}

std::string runs_like(std::uint64_t runs, const Example& first) {
  return with_commas(runs) + ", first seed " + std::to_string(first.seed) + ": " + first.sentence;
}

}  // namespace

std::string claim(const SweepResult& result) {
  std::string entries;
  for (const CorpusCase& each : result.part().corpus) {
    if (is_good(each.result)) continue;
    entries +=
        "the corpus entry " + visible(each.file) +
        (each.result == CorpusResult::regression ? " violates a property; " : " is inconclusive; ");
  }
  if (entries.empty()) return claim_of_runs(result);
  return entries + with_commas(result.sum().violated) + " of " +
         counted(result.sum().judged(), "new run") + " violated";
}

std::string share(const FailureKind& kind, const CellTotals& all) {
  const Interval interval = failure_probability(kind.runs, all.judged());
  return with_commas(kind.runs) + " of " + counted(all.judged(), "run") + " (95 % interval " +
         percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper) + ")";
}

std::vector<std::string> reservations(const SweepResult& result) {
  const CellTotals& sum = result.sum();
  std::vector<std::string> all;
  for (const CellTotals& cell : result.totals().cells) {
    for (const UndecidedTotal& each : cell.undecided) {
      const std::string opening = "no run checked " + each.check;
      const auto repeats = [&](const std::string& other) {
        return other.starts_with(opening + ";");
      };
      if (each.runs < cell.runs() || std::any_of(all.begin(), all.end(), repeats)) continue;
      all.push_back(opening + "; seed " + std::to_string(each.first.seed) + ": " +
                    each.first.sentence);
    }
  }
  if (sum.first_missed)
    all.push_back("missed a bound: " + runs_like(sum.missed, *sum.first_missed));
  if (sum.first_inconclusive) {
    all.push_back("inconclusive: " +
                  runs_like(sum.inconclusive - sum.starved, *sum.first_inconclusive));
  }
  if (sum.first_starved) {
    const std::optional<Example> doubt = result.doubt();
    const bool matters = doubt && !sum.first_inconclusive;
    all.push_back((matters ? "inconclusive: " : "too little work for a verdict: ") +
                  runs_like(sum.starved, matters ? *doubt : *sum.first_starved));
  }
  return all;
}

std::string open_share(const CellTotals& totals) {
  return totals.invoked == 0 ? "-" : share_text(totals.open, totals.invoked);
}

std::string failed_share(const LatencyFigures& latency) {
  return latency.requests == 0 ? "-" : share_text(latency.failed, latency.requests);
}

std::string exercised(const CellTotals& totals) {
  const std::uint64_t failed = totals.failures.count();
  return with_commas(totals.events) + " events, " + with_commas(totals.ok) + " operations ok (" +
         share_text(failed, failed + totals.ok) + " failed" +
         (totals.open == 0 ? "" : ", " + open_share(totals) + " open at the end") + "), " +
         counted(totals.elections, "election") + ", " + with_commas(totals.crashes) +
         (totals.crashes == 1 ? " crash, " : " crashes, ") + counted(totals.dropped, "drop") +
         ", " + counted(totals.faults, "fault") + " fired";
}

std::string ok_per_second(const CellTotals& totals) {
  return fixed_point(static_cast<std::int64_t>((totals.workload.milli() + 50) / 100), 1);
}

std::string to_text(const CorpusCase& each) {
  switch (each.result) {
    case CorpusResult::held:
      return "a fixed failure of " + each.property + ", which holds";
    case CorpusResult::regression:
      return "a fixed failure of " + each.property + " is back: " + each.sentence;
    case CorpusResult::inconclusive:
      return "a fixed failure of " + each.property + " is now inconclusive: " + each.sentence;
    case CorpusResult::reproduced:
      return "a canary of " + each.property + ", reproduced bit for bit";
    case CorpusResult::same_violation:
      return "a canary of " + each.property + ", violated again in a different run";
    case CorpusResult::skipped:
      return "skipped: " + each.sentence;
    case CorpusResult::stale:
      return "stale: " + each.sentence;
    case CorpusResult::missed:
      return "a canary of " + each.property + " no longer violates it" +
             (each.sentence.empty() ? std::string(": it holds") : ": " + each.sentence);
  }
  return {};
}

std::string shortfall(const SweepPart& part) {
  const SeedList seeds = SeedList::parse(part.plan.seeds);
  const SweepRuns runs(part.plan.cells.size(), seeds);
  const std::string made = with_commas(part.rows) + " of " + with_commas(runs.size(part.shard));
  switch (part.ended) {
    case SweepEnd::all_made:
      return {};
    case SweepEnd::covered:
      return made + "; every goal was reached";
    case SweepEnd::at_failure:
      return made + ": --fail-fast ended it at the first violation";
    case SweepEnd::time_over:
      return made + ": time ran out";
    case SweepEnd::running:
    case SweepEnd::interrupted:
      break;
  }
  return made + ": it was interrupted; --resume continues";
}

}  // namespace ballast
