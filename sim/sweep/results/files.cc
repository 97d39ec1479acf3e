#include "sim/sweep/results/files.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/output/record/series.h"
#include "sim/run/figures.h"
#include "sim/sweep/results/phrases.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

// Keeps summary.md well below GitHub's limit of 1 MiB.
constexpr std::size_t max_rows = 500;

void write_kinds(JsonWriter& w, const SweepResult& result) {
  const SweepTotals& totals = result.totals();
  w.key("failures").begin_array();
  for (std::size_t i = 0; i < totals.kinds.size(); ++i) {
    const FailureKind& kind = totals.kinds[i];
    const SweepCell& cell = result.plan().cells[static_cast<std::size_t>(kind.cell)];
    const Interval interval = failure_probability(kind.runs, result.sum().judged());
    w.begin_object().member("id", std::string_view(kind.id));
    w.member("property", std::string_view(kind.property)).member("how", std::string_view(kind.how));
    w.member("runs", kind.runs);
    w.member("at_least", std::string_view(percent(interval.low, Bound::lower)));
    w.member("at_most", std::string_view(percent(interval.high, Bound::upper)));
    w.member("first_seed", kind.first.seed).member("cell", kind.cell + 1);
    w.member("sentence", std::string_view(kind.first.sentence));
    w.member("shrunk", std::string_view(kind.shrunk));
    w.member("replay_command", std::string_view(run_command(cell, kind.first.seed)));
    w.key("directory");
    i < totals.written() ? w.value(std::string_view(failure_folder(kind))) : w.null();
    w.end_object();
  }
  w.end_array();
}

std::string rate_column(std::uint64_t violated, std::uint64_t runs) {
  if (runs == 0) return "";
  const Interval interval = failure_probability(violated, runs);
  if (violated == 0) return "< " + percent(interval.high, Bound::upper);
  return percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper);
}

std::string cell_name(const SweepPlan& plan, const SweepCell& cell) {
  return plan.single() ? cell.name : label(plan, cell);
}

std::string cells_md(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  std::string text =
      "| | runs | held | violated | inconclusive | failure probability (95 %) | failed requests | "
      "open at the end | ok/s | p99 |";
  std::string rule = "\n|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|";
  for (const SweepFigure& each : plan.figures) {
    text += " " + markdown(each.name) + " |";
    rule += "---:|";
  }
  text += rule + "\n";
  const std::size_t shown = std::min(plan.cells.size(), max_rows);
  for (std::size_t i = 0; i < shown; ++i) {
    const CellTotals& cell = result.totals().cells[i];
    const LatencyFigures latency = cell.latency();
    text += "| " + markdown(cell_name(plan, plan.cells[i])) + " | " + with_commas(cell.runs()) +
            " | " + with_commas(cell.held) + " | " + with_commas(cell.violated) + " | " +
            with_commas(cell.inconclusive) + " | " + rate_column(cell.violated, cell.judged()) +
            " | " + failed_share(latency) + " | " + open_share(cell) + " | " + ok_per_second(cell) +
            " | " + (latency.requests == 0 ? "-" : rounded(latency.p99)) + " |";
    for (std::size_t k = 0; k < plan.figures.size(); ++k) {
      text += " " + figure_words(plan.figures[k].unit, cell.figure(k)) + " |";
    }
    text += "\n";
  }
  if (shown < plan.cells.size()) {
    text += "\nand " + with_commas(plan.cells.size() - shown) + " more in `grid.csv`\n";
  }
  return text;
}

std::string goals_md(const SweepResult& result) {
  std::string text;
  for (const GoalTotal& goal : result.sum().goals) {
    if (goal.count == 0 && !goal.is_missed()) continue;
    text += "| " + markdown(goal.algorithm + "." + goal.goal) + " | " +
            (goal.count == 0 ? "**never**" : with_commas(goal.runs)) + " |\n";
  }
  if (text.empty()) return text;
  return "\n| goal | runs that reached it |\n|---|---:|\n" + text;
}

std::string failures_md(const SweepResult& result) {
  const SweepTotals& totals = result.totals();
  std::string text;
  for (std::size_t i = 0; i < totals.written(); ++i) {
    const FailureKind& kind = totals.kinds[i];
    const SweepCell& cell = result.plan().cells[static_cast<std::size_t>(kind.cell)];
    text += "\n### " + markdown(kind.property) + " after " + markdown(kind.how) + "\n\n";
    text += share(kind, result.sum()) + ". " + markdown(kind.first.sentence) + "\n\n";
    if (!kind.shrunk.empty()) {
      text += "Smallest schedule found: " + markdown(kind.shrunk) + "\n\n";
    }
    text += "```\n" + run_command(cell, kind.first.seed) + "\n```\n";
    text += "\nRecorded in `" + failure_folder(kind) + "/violation.md`.\n";
  }
  return text;
}

// Formats the half-width of the 95 % interval as a CSV column, which is empty below two runs.
std::string half_width(const OverRuns& of_runs, int decimals) {
  if (of_runs.runs() < 2) return ",";
  const std::uint64_t fine = of_runs.estimate({95, 100}).half_width;
  const auto rounded = static_cast<std::int64_t>((fine + (1U << (fine_bits - 1))) >> fine_bits);
  return "," + fixed_point(rounded, decimals);
}

std::string latency_columns_of(const CellTotals& cell) {
  const LatencyFigures latency = cell.latency();
  if (latency.requests == 0) return ",,,,,,,,,";
  const auto ns = [](Duration value) { return "," + std::to_string(value.ns); };
  return "," + share_decimal(latency.failed, latency.requests) + ns(latency.mean) +
         half_width(cell.mean, 0) + ns(latency.p50) + half_width(cell.p50, 0) + ns(latency.p99) +
         half_width(cell.p99, 0) + ns(latency.p999) + ns(latency.max);
}

std::string figure_columns_of(const SweepPlan& plan, const CellTotals& cell) {
  std::string text;
  for (std::size_t i = 0; i < plan.figures.size(); ++i) {
    const MetricUnit unit = plan.figures[i].unit;
    const OverRuns runs = cell.figure(i);
    const std::uint64_t half = runs.estimate({95, 100}).half_width;
    text += "," + (runs.runs() == 0 ? "" : figure_decimal(unit, runs.sum(), runs.runs()));
    text += "," + (runs.runs() < 2 ? "" : figure_decimal(unit, half, 1 << fine_bits));
  }
  return text;
}

void write_cell_figures(JsonWriter& w, const SweepPlan& plan, const CellTotals& cell) {
  if (plan.figures.empty()) return;
  w.key("metrics").begin_object();
  for (std::size_t i = 0; i < plan.figures.size(); ++i) {
    const auto& [name, unit] = plan.figures[i];
    w.key(figure_key(name, unit)).begin_object().member("unit", name_of(unit));
    write_figure(w, unit, cell.figure(i));
    w.end_object();
  }
  w.end_object();
}

// Writes one file with the histograms of all cells, unless they are all empty.
template <class Rows>
void write_histogram(const SweepResult& result, std::string_view name, std::string_view columns,
                     const Rows& rows, const ResultDirectory& directory) {
  std::string text;
  const std::vector<CellTotals>& cells = result.totals().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    text += rows(cells[i], std::to_string(i + 1) + ",");
  }
  if (!text.empty()) directory.write(name, "cell," + std::string(columns) + text);
}

}  // namespace

std::string sweep_json(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  const CellTotals& sum = result.sum();
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("format", 2).member("tool", std::string_view(plan.tool));
  w.member("seeds", std::string_view(plan.seeds));
  w.member("complete", result.part().ended != SweepEnd::interrupted);
  w.member("ended", name_of(result.part().ended));
  w.member("verdict", name_of(result.verdict()));
  w.member("expect_violation", plan.expect_violation);
  w.member("claim", std::string_view(claim(result)));
  w.member("runs", sum.runs()).member("held", sum.held);
  w.member("violated", sum.violated).member("inconclusive", sum.inconclusive);
  w.member("starved", sum.starved).key("reservations");
  write_json(w, reservations(result));
  w.member("min_runs", plan.min_runs);
  w.member("determinism_checks", result.totals().repeated);
  w.member("diverged", result.totals().diverged);
  w.member("events", sum.events).member("ok", sum.ok).member("open", sum.open);
  w.member("elections", sum.elections).member("crashes", sum.crashes);
  w.member("dropped", sum.dropped).member("faults", sum.faults);
  w.key("cells").begin_array();
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    const SweepCell& cell = plan.cells[i];
    w.begin_object().member("file", std::string_view(cell.file));
    w.member("scenario", std::string_view(cell.name));
    w.member("arguments", printed_arguments(cell));
    w.member("digest", std::string_view(cell.digest)).key("expected");
    write_json(w, cell.expect);
    write_cell_figures(w, plan, result.totals().cells[i]);
    w.end_object();
  }
  w.end_array();
  w.key("goals").begin_array();
  for (const GoalTotal& goal : sum.goals) write_json(w, goal);
  w.end_array();
  w.key("recovery_ns").begin_object().member("runs", sum.recoveries.count());
  w.member("p50", sum.recoveries.quantile({1, 2}).ns);
  w.member("p99", sum.recoveries.quantile({99, 100}).ns);
  w.member("max", sum.recoveries.max().ns).end_object();
  write_kinds(w, result);
  w.key("corpus").begin_array();
  for (const CorpusCase& each : result.part().corpus) write_json(w, each);
  w.end_array();
  w.end_object();
  return utf8(text) + "\n";
}

std::string grid_csv(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  std::string text = "cell,file,";
  for (const std::string& path : plan.paths) text += csv_field(path) + ",";
  text +=
      "runs,held,violated,inconclusive,failure_at_least,failure_at_most,events,sim_ns,ok,"
      "ok_per_second,ok_per_second_half,failed_share,mean_ns,mean_half_ns,p50_ns,p50_half_ns,"
      "p99_ns,p99_half_ns,p999_ns,max_ns,elections,crashes,dropped,faults,recovered,"
      "recovery_p50_ns,recovery_p99_ns,open_share,digest";
  for (const auto& [name, unit] : plan.figures) {
    text += "," + figure_key(name, unit) + "," + figure_key(name, unit, "_half");
  }
  text += "\n";
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    const SweepCell& cell = plan.cells[i];
    const CellTotals& totals = result.totals().cells[i];
    const Interval rate = failure_probability(totals.violated, totals.judged());
    text += std::to_string(i + 1) + "," + csv_field(cell.file) + ",";
    for (const std::string& value : cell.values) text += csv_field(value) + ",";
    for (const std::uint64_t number :
         {totals.runs(), totals.held, totals.violated, totals.inconclusive}) {
      text += std::to_string(number) + ",";
    }
    text += decimal(rate.low, Bound::lower) + "," + decimal(rate.high, Bound::upper) + ",";
    for (const std::uint64_t number : {totals.events, totals.sim_ns, totals.ok}) {
      text += std::to_string(number) + ",";
    }
    text += ok_per_second(totals) + half_width(totals.throughput, 3) + latency_columns_of(totals);
    for (const std::uint64_t number :
         {totals.elections, totals.crashes, totals.dropped, totals.faults}) {
      text += "," + std::to_string(number);
    }
    const Histogram& recoveries = totals.recoveries;
    text += "," + std::to_string(recoveries.count());
    for (const Ratio share : {Ratio{1, 2}, Ratio{99, 100}}) {
      text += ",";
      if (recoveries.count() > 0) text += std::to_string(recoveries.quantile(share).ns);
    }
    text += "," + share_decimal(totals.open, totals.invoked) + "," + cell.digest +
            figure_columns_of(plan, totals) + "\n";
  }
  return text;
}

std::string sweep_md(const SweepResult& result) {
  std::string word(name_of(result.verdict()));
  std::transform(word.begin(), word.end(), word.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  std::string text = "## " + word + ": " + markdown(claim(result)) + "\n\n";
  const std::string less = shortfall(result.part());
  if (!less.empty()) text += "Runs completed: " + less + ".\n\n";
  if (result.too_few()) {
    text +=
        "Too few runs: at least " + with_commas(result.plan().min_runs) + " were asked for.\n\n";
  }
  if (result.totals().diverged > 0) {
    text += "**Not deterministic**: " + with_commas(result.totals().diverged) +
            " runs came out differently the second time, first seed " +
            std::to_string(result.totals().first_diverged->seed) + ".\n\n";
  }
  for (const CorpusCase& each : result.part().corpus) {
    text += "- " + markdown(each.file) + ": " + markdown(to_text(each)) + "\n";
  }
  if (!result.part().corpus.empty()) text += "\n";
  for (const std::string& each : reservations(result)) text += markdown(each) + ".\n\n";
  text += cells_md(result) + goals_md(result) + failures_md(result);
  return text + "\nSeeds " + result.plan().seeds + "; exercised: " + exercised(result.sum()) +
         ".\n";
}

void write_sweep(const SweepResult& result, const std::string& resolved,
                 const ResultDirectory& directory) {
  const std::string summary = sweep_json(result);
  const std::string grid = grid_csv(result);
  directory.write("summary.json", summary);
  directory.write("summary.md", sweep_md(result));
  directory.write("grid.csv", grid);
  directory.write("report.html", sweep_page(summary, grid, result.sum().recoveries));
  directory.write("junit.xml", junit_xml(result));
  const auto latencies = [](const CellTotals& cell, const std::string& before) {
    return latency_rows(cell.latencies, cell.failures, before);
  };
  const auto elections = [](const CellTotals& cell, const std::string& before) {
    return histogram_rows(cell.leaderless, before);
  };
  write_histogram(result, "latency.csv", latency_columns, latencies, directory);
  write_histogram(result, "elections.csv", histogram_columns, elections, directory);
  if (!resolved.empty()) directory.write("scenario.resolved.json", resolved);
}

}  // namespace ballast
