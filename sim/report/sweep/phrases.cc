#include "sim/report/sweep/phrases.h"

#include "sim/base/text.h"
#include "sim/explore/interval.h"
#include "sim/report/quantities.h"

namespace ballast {

std::string claim(const CellTotals& totals) {
  const std::uint64_t judged = totals.held + totals.violated;
  const Interval interval = failure_probability(totals.violated, judged);
  if (judged == 0) return "no run came to a verdict";
  if (totals.violated == 0) {
    return "0 violations in " + counted(judged, "run") + ": failure probability < " +
           percent(interval.high, Bound::upper) + " (95 %)";
  }
  return with_commas(totals.violated) + " of " + counted(judged, "run") + ": failure probability " +
         percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper) +
         " (95 %)";
}

std::string share(std::uint64_t runs, std::uint64_t of) {
  const Interval interval = failure_probability(runs, of);
  return with_commas(runs) + " of " + counted(of, "run") + " (95 % interval " +
         percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper) + ")";
}

std::string failed_share(const LatencyFigures& latency) {
  return latency.requests == 0 ? "-" : share_text(latency.failed, latency.requests);
}

std::string exercised(const CellTotals& totals) {
  const std::uint64_t failed = totals.failures.count();
  return with_commas(totals.events) + " events, " + with_commas(totals.ok) + " operations ok (" +
         share_text(failed, failed + totals.ok) + " failed), " + with_commas(totals.elections) +
         " elections, " + with_commas(totals.crashes) + " crashes, " + with_commas(totals.dropped) +
         " drops, " + with_commas(totals.faults) + " faults fired";
}

std::string ok_per_second(const CellTotals& totals) {
  if (totals.sim_ns == 0) return "0.0";
  const Wide tenths = static_cast<Wide>(totals.ok) * 10'000'000'000 / totals.sim_ns;
  return fixed_point(static_cast<std::int64_t>(tenths), 1);
}

std::string in_words(const CorpusCase& each) {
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
    case CorpusResult::missed:
      return "a canary of " + each.property + " no longer violates it" +
             (each.sentence.empty() ? std::string(": it holds") : ": " + each.sentence);
  }
  return {};
}

std::string shortfall(const SweepPart& part) {
  SeedList seeds;
  seeds.parse(part.plan.seeds);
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
