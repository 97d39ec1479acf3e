#include "sim/sweep/results/phrases.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/run/program_notes.h"
#include "sim/trials/interval.h"

namespace ballast {

namespace {

std::string claim_of_runs(const SweepResult& result) {
  const CellTotals& totals = result.sum();
  if (totals.judged() == 0) return "no run came to a verdict";
  const Interval interval = failure_probability(totals.violated, totals.judged());
  const std::string bound = percent(interval.high, Bound::upper) + " per run, at 95 % confidence";
  const std::string runs = counted(totals.judged(), "run");
  // Three runs without a violation leave room for a failure in most runs.
  if (totals.violated == 0 && totals.judged() <= 3)
    return formatted("0 violations in {}, too few to estimate a failure probability", runs);
  if (totals.violated == 0)
    return formatted("0 violations in {}: failure probability < {}", runs, bound);
  return formatted("{} of {}: failure probability {} to {}", with_commas(totals.violated), runs,
                   percent(interval.low, Bound::lower), bound);
}

std::string runs_like(std::uint64_t runs, const Example& first) {
  return formatted("{}, first seed {}: {}", with_commas(runs), first.seed, first.sentence);
}

bool leads_with_missed_bound(const SweepResult& result) {
  return result.sum().first_missed && result.verdict() != Verdict::violated;
}

}  // namespace

std::string verdict_word(const SweepResult& result) {
  return upper(leads_with_missed_bound(result) ? missed_word : name_of(result.verdict()));
}

std::string claim(const SweepResult& result) {
  if (leads_with_missed_bound(result)) {
    const CellTotals& sum = result.sum();
    return formatted("{} (seed {}); {} of {} missed a bound", sum.first_missed->sentence,
                     sum.first_missed->seed, with_commas(sum.missed), counted(sum.runs(), "run"));
  }
  std::string entries;
  for (const CorpusCase& each : result.part().corpus) {
    if (is_good(each.result)) continue;
    entries +=
        "the corpus entry " + visible(each.file) +
        (each.result == CorpusResult::regression ? " violates a property; " : " is inconclusive; ");
  }
  if (entries.empty()) return claim_of_runs(result);
  return formatted("{}{} of {} violated", entries, with_commas(result.sum().violated),
                   counted(result.sum().judged(), "new run"));
}

std::string share(const FailureKind& kind, const CellTotals& all) {
  const Interval interval = failure_probability(kind.runs, all.judged());
  return formatted("{} of {} (95 % interval {} to {})", with_commas(kind.runs),
                   counted(all.judged(), "run"), percent(interval.low, Bound::lower),
                   percent(interval.high, Bound::upper));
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
      all.push_back(formatted("{}; seed {}: {}", opening, each.first.seed, each.first.sentence));
    }
  }
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) {
    const std::string& line = result.plan().cells[i].decided_line;
    const CellTotals& cell = result.totals().cells[i];
    if (line.empty() || cell.decisions > 0 || cell.ok == 0) continue;
    all.push_back(
        "no node stated a decision, so the data was judged only by the replies. If the nodes keep "
        "a log, this line "
        "where they apply an entry finds bugs much sooner: " +
        line);
    break;
  }
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) {
    const CellTotals& cell = result.totals().cells[i];
    // A note that holds for only some cells of a grid names each of them.
    const bool is_common = cell.warnings == sum.warnings && cell.unused == sum.unused;
    for (std::string note : program_notes(cell.warnings, cell.unused)) {
      if (!is_common) note.insert(0, label(result.plan(), result.plan().cells[i]) + ": ");
      if (std::ranges::count(all, note) == 0) all.push_back(note);
    }
  }
  if (sum.with_idle_faults > 0) {
    all.push_back(
        formatted("in {} of {}, a fault met no request, and so tested nothing that clients see",
                  with_commas(sum.with_idle_faults), counted(sum.runs(), "run")));
  }
  if (leads_with_missed_bound(result)) {
    all.push_back(claim_of_runs(result));
  } else if (sum.first_missed) {
    all.push_back("missed a bound: " + runs_like(sum.missed, *sum.first_missed));
  }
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

std::string exercised(const CellTotals& totals) {
  const Requests& requests = totals.metrics.requests;
  return formatted("{} events, {} operations ok ({} failed{}), {}, {} {}, {}, {} fired",
                   with_commas(totals.events), with_commas(totals.ok),
                   share_text(requests.failed.count(), requests.count()),
                   totals.open == 0
                       ? ""
                       : formatted(", {} open at the end", share_text(totals.open, totals.invoked)),
                   counted(totals.elections, "election"), with_commas(totals.crashes),
                   totals.crashes == 1 ? "crash" : "crashes", counted(totals.dropped, "drop"),
                   counted(totals.faults, "fault"));
}

std::string outage_sentence(const SweepResult& result) {
  const CellTotals& sum = result.sum();
  const std::string leaderless =
      sum.open_failovers == 0
          ? ""
          : formatted("{} ended without a leader, so failover_time is only a lower bound.",
                      counted(sum.open_failovers, "run"));
  if (!sum.worst_outage) return leaderless;
  const SweepPlan& plan = result.plan();
  const std::string cell =
      plan.single() ? ""
                    : visible(label(plan, plan.cells[sum.worst_outage->run % plan.cells.size()]));
  const std::string outages =
      formatted("The longest outage of a run had a median of {} and a maximum of {} ({}).{}",
                rounded(sum.outages.quantile({1, 2})), rounded(sum.outages.max()),
                joined({cell, formatted("seed {}", sum.worst_outage->seed)}),
                sum.final_outages == 0
                    ? ""
                    : formatted(" {} ended in an outage.", counted(sum.final_outages, "run")));
  return joined({outages, leaderless}, " ");
}

ResultTable outage_table(const CellTotals& totals) {
  ResultTable table{"outages"};
  const auto add = [&](const std::string& range, std::uint64_t runs) {
    if (runs > 0)
      table.rows.push_back({{"range", "longest outage", range}, {"runs", "runs", runs}});
  };
  // The bounds are 1, 2, 5 and 10 ns, and so on.
  Duration low{1};
  for (std::uint64_t i = 0, below = 0; below < totals.outages.count(); ++i) {
    const Duration high = low > Duration::max() / 5 ? Duration::max()
                          : i % 3 == 1              ? low * 5 / 2
                                                    : low * 2;
    const std::uint64_t up_to = totals.outages.count_up_to(high);
    add(formatted("{} to {}", to_text(low), to_text(high)), up_to - std::exchange(below, up_to));
    low = high;
  }
  return table;
}

ResultRow metric_columns(const SweepPlan& plan, const CellTotals& cell) {
  ResultRow row;
  for (std::size_t i = 0; i < plan.metrics.size(); ++i) {
    const Metric& metric = plan.metrics[i];
    row.push_back({metric.key(), metric.name == "p50" || metric.name == "p99" ? metric.name : "",
                   estimate_cell(metric.unit, cell.metrics.estimate(plan.metrics, i))});
  }
  return row;
}

ResultTable cell_table(const SweepResult& result, std::size_t most) {
  const SweepPlan& plan = result.plan();
  ResultTable table;
  bool has_backlog = false;
  for (std::size_t i = 0; i < std::min(plan.cells.size(), most); ++i) {
    const SweepCell& cell = plan.cells[i];
    const CellTotals& sum = result.totals().cells[i];
    const Requests& requests = sum.metrics.requests;
    const Interval rate = failure_probability(sum.violated, sum.judged());
    const auto recovery = [&](Ratio share) {
      return sum.recoveries.count() == 0 ? ResultCell() : sum.recoveries.quantile(share);
    };
    has_backlog |= is_backlog(sum.open, sum.invoked);
    ResultRow row{{"cell", std::uint64_t{i + 1}}, {"file", cell.file}};
    for (std::size_t k = 0; k < plan.paths.size(); ++k)
      row.push_back({plan.paths[k], "", cell.values[k]});
    row.insert(row.end(),
               {{"", "cell", plan.single() ? cell.name : label(plan, cell)},
                {"runs", "runs", sum.runs()},
                {"held", "held", sum.held},
                {"violated", "violated", sum.violated},
                {"inconclusive", "inconclusive", sum.inconclusive},
                {"failure_at_least", number_cell(decimal(rate.low, Bound::lower))},
                {"failure_at_most", number_cell(decimal(rate.high, Bound::upper))},
                {"events", sum.events},
                {"sim_ns", sum.sim_ns},
                {"ok", sum.ok},
                {"failed_share", "failed", share_cell(requests.failed.count(), requests.count())},
                {"open_share", "open", share_cell(sum.open, sum.invoked)},
                {"ok_per_second", "ok/s",
                 number_cell(fixed_point(
                     static_cast<std::int64_t>(requests.throughput.milli() + 50) / 100, 1))},
                {"crashes", sum.crashes},
                {"dropped", sum.dropped},
                {"faults", sum.faults},
                {"recovered", sum.recoveries.count()},
                {"recovery_p50_ns", recovery({1, 2})},
                {"recovery_p99_ns", recovery({99, 100})},
                {"digest", cell.digest}});
    std::ranges::move(metric_columns(plan, sum), std::back_inserter(row));
    table.rows.push_back(std::move(row));
  }
  table.add_caveats_of_cells();
  if (most < plan.cells.size())
    table.footnotes.push_back(
        formatted("and {} more in grid.csv", with_commas(plan.cells.size() - most)));
  if (result.sum().metrics.requests.failed.count() > 0)
    table.footnotes.emplace_back(failures_count);
  if (has_backlog)
    table.footnotes.emplace_back(
        "the latencies omit most open requests; a large share of them is a sign of overload");
  return table;
}

ResultTable metric_table(const SweepResult& result, std::size_t most) {
  const SweepPlan& plan = result.plan();
  ResultTable table;
  for (std::size_t k = 0; k < plan.metrics.size(); ++k) {
    const Metric& metric = plan.metrics[k];
    const MetricEstimate all = result.sum().metrics.estimate(plan.metrics, k);
    const WideSigned usual = metric.name == "availability" ? scale_of(metric.unit) << fine_bits : 0;
    const bool is_dull =
        metric.is_pooled || is_shown_on_request(metric.name) || all.runs == 0 || all.value == usual;
    if (is_dull && std::ranges::count(plan.asked_metrics, metric.name) == 0) continue;
    for (std::size_t i = 0; i < std::min(plan.cells.size(), most); ++i) {
      const MetricEstimate value = result.totals().cells[i].metrics.estimate(plan.metrics, k);
      table.rows.push_back({{"", "metric", i == 0 ? metric.name : ""},
                            {"", plan.single() ? "" : "cell", label(plan, plan.cells[i])},
                            {"", "value", estimate_cell(metric.unit, value)},
                            {"", "runs", value.runs}});
    }
  }
  table.add_caveats_of_cells();
  return table;
}

std::string to_text(const CorpusCase& each) {
  switch (each.result) {
    case CorpusResult::held:
      return "a fixed failure of " + each.property + ", which holds";
    case CorpusResult::regression:
      return formatted("a fixed failure of {} is back: {}", each.property, each.sentence);
    case CorpusResult::inconclusive:
      return formatted("a fixed failure of {} is now inconclusive: {}", each.property,
                       each.sentence);
    case CorpusResult::reproduced:
      return "a canary of " + each.property + ", reproduced bit for bit";
    case CorpusResult::same_violation:
      return "a canary of " + each.property + ", violated again in a different run";
    case CorpusResult::skipped:
      return "skipped: " + each.sentence;
    case CorpusResult::stale:
      return "stale: " + each.sentence;
    case CorpusResult::missed:
      return formatted("a canary of {} no longer violates it{}", each.property,
                       each.sentence.empty() ? std::string(": it holds") : ": " + each.sentence);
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
      return made + "; every coverage goal was reached";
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
