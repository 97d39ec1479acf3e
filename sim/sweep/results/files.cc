#include "sim/sweep/results/files.h"

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/grid_table.h"
#include "sim/output/page/page.h"
#include "sim/output/record/series.h"
#include "sim/output/tallies.h"
#include "sim/stored/formats.h"
#include "sim/sweep/results/phrases.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

// These limits keep summary.md well below GitHub's limit of 1 MiB. The table of metrics shows fewer
// cells, because it has several rows for each.
constexpr std::size_t max_markdown_cells = 500;
constexpr std::size_t max_markdown_metric_cells = 40;

std::vector<ResultRow> failure_rows(const SweepResult& result) {
  std::vector<ResultRow> rows;
  const auto unless_grid = [&](const std::string& bound) {
    return result.plan().is_grid() ? ResultCell() : ResultCell(bound);
  };
  for (const FailureKind& kind : result.totals().kinds) {
    const CellSpec& cell = result.plan().cells[kind.cell];
    const Interval interval = failure_probability(kind.runs, result.sum().conclusive_runs());
    const bool is_recorded =
        rows.size() < SweepTotals::max_recorded_kinds && !kind.is_recording_interrupted;
    rows.push_back({{"id", kind.id},
                    {"property", kind.property},
                    {"code", kind.first.code},
                    {"how", kind.fault_kinds},
                    {"runs", kind.runs},
                    {"at_least", unless_grid(percent(interval.low, Bound::lower))},
                    {"at_most", unless_grid(percent(interval.high, Bound::upper))},
                    {"first_seed", kind.first.seed},
                    {"cell", kind.cell + 1},
                    {"sentence", kind.first.sentence},
                    {"shrunk", kind.shrunk_schedule},
                    {"known_as", kind.known_as},
                    {"joined_ids", json_cell(to_json(kind.joined_ids))},
                    {"replay_command", run_command(cell, kind.first.seed, kind.first.variant)},
                    {"directory", is_recorded ? failure_folder(kind) : ResultCell()}});
  }
  return rows;
}

// Returns the successful requests per second, rounded to one decimal.
ResultCell throughput_cell(const Requests& requests) {
  const std::int64_t tenths = static_cast<std::int64_t>(requests.throughput.milli() + 50) / 100;
  return number_cell(fixed_point(tenths, 1));
}

// Returns a column for each metric of the plan.
ResultRow metric_columns(const SweepResult& result, std::size_t index) {
  const SweepPlan& plan = result.plan();
  const CellTotals& cell = result.totals().cells[index];
  ResultRow row = span_columns(plan.cells[index], cell);
  for (std::size_t i = 0; i < plan.metrics.size(); ++i) {
    const Metric& metric = plan.metrics[i];
    row.push_back(
        {metric.key(), estimate_cell(metric.unit, cell.metrics.estimate(plan.metrics, i))});
  }
  return row;
}

// Returns grid.csv, which has a row for each cell.
std::string grid_csv(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  ResultTable table;
  for (std::size_t i = 0; i < plan.cells.size(); ++i) {
    const CellSpec& cell = plan.cells[i];
    const CellTotals& sum = result.totals().cells[i];
    const Requests& requests = sum.metrics.requests;
    const Interval rate = failure_probability(sum.violated, sum.conclusive_runs());
    const auto recovery = [&](Ratio share) {
      return sum.recoveries.count() == 0 ? ResultCell() : sum.recoveries.quantile(share);
    };
    ResultRow row{{"cell", std::uint64_t{i + 1}}, {"file", cell.file}};
    for (std::size_t k = 0; k < plan.axis_paths.size(); ++k)
      row.push_back({plan.axis_paths[k], cell.values[k]});
    row.insert(row.end(), {{"runs", sum.runs()},
                           {"held", sum.held},
                           {"violated", sum.violated},
                           {"inconclusive", sum.inconclusive},
                           {"missed", sum.runs_missing_bound},
                           {"failure_at_least", number_cell(decimal(rate.low, Bound::lower))},
                           {"failure_at_most", number_cell(decimal(rate.high, Bound::upper))},
                           {"events", sum.events},
                           {"sim_ns", sum.sim_ns},
                           {"ok", sum.ok_operations},
                           {"failed_share", share_cell(requests.failed, requests.count())},
                           {"open_share", share_cell(sum.open_operations, sum.invoked_operations)},
                           {"ok_per_second", throughput_cell(requests)},
                           {"crashes", sum.crashes},
                           {"dropped", sum.dropped_messages},
                           {"faults", sum.fired_fault_count},
                           {"recovered", sum.recoveries.count()},
                           {"recovery_p50_ns", recovery({1, 2})},
                           {"recovery_p99_ns", recovery({99, 100})},
                           {"digest", cell.digest}});
    row.append_range(metric_columns(result, i));
    table.rows.push_back(std::move(row));
  }
  return table_csv(table);
}

std::string tallies_md(const ProgramTallies& tallies) {
  // An assertion may have values in its message, so there can be any number of them.
  constexpr std::size_t max_assertions = 200;
  std::string text;
  for (const ResultLine& line : tally_lines(tallies, max_assertions))
    text += formatted("- {}: {}\n", line.label, markdown(line.text));
  return text;
}

std::string goals_md(const SweepResult& result) {
  if (!result.plan().reports_coverage()) return {};
  ResultTable table;
  for (const GoalTotal& goal : result.sum().goals) {
    if (goal.count == 0 && !goal.is_missed()) continue;
    table.rows.push_back(
        {{"", "goal", goal.label()},
         {"", "runs that reached it", goal.count == 0 ? "never" : with_commas(goal.runs)}});
  }
  return table_markdown(table);
}

std::string failures_md(const SweepResult& result) {
  std::string text;
  for (const FailureKind& kind : result.totals().recorded_kinds()) {
    const CellSpec& cell = result.plan().cells[kind.cell];
    text += formatted("\n### {} after {}\n\n{}. {}\n\n", markdown(kind.property),
                      markdown(kind.fault_kinds), failure_share_text(kind, result),
                      markdown(kind.first.sentence));
    if (!kind.shrunk_schedule.empty())
      text += formatted("Smallest schedule found: {}\n\n", markdown(kind.shrunk_schedule));
    if (!kind.known_as.empty()) text += markdown(set_aside_advice(kind.known_as)) + "\n\n";
    if (!kind.shrunk_schedule.empty()) text += "This repeats the run from before shrinking:\n\n";
    text += formatted("```\n{}\n```\n", run_command(cell, kind.first.seed, kind.first.variant));
    if (!kind.is_recording_interrupted)
      text += formatted("\nRecorded in `{}/violation.md`.\n", failure_folder(kind));
  }
  return text;
}

// Writes one file with the histograms of all cells, unless they are all empty.
template <class Rows>
void write_histogram(const SweepResult& result, std::string_view name, std::string_view columns,
                     const Rows& rows, const ResultDirectory& directory) {
  std::string text;
  const std::vector<CellTotals>& cells = result.totals().cells;
  for (std::size_t i = 0; i < cells.size(); ++i) text += rows(cells[i], formatted("{},", i + 1));
  if (!text.empty()) directory.write(name, formatted("cell,{}{}", columns, text));
}

}  // namespace

std::string sweep_json(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  const CellTotals& sum = result.sum();
  std::vector<ResultRow> cells;
  for (const CellSpec& cell : plan.cells) {
    ResultRow row{{"of", plan.is_single_scenario() ? cell.name : cell_label(plan, cell)},
                  {"file", cell.file},
                  {"scenario", cell.name},
                  {"arguments", replay_arguments(cell)},
                  {"digest", cell.digest},
                  {"expected", json_cell(to_json(cell.expect))}};
    row.append_range(metric_columns(result, cells.size()));
    cells.push_back(std::move(row));
  }
  const ResultRow recovery{{"runs", sum.recoveries.count()},
                           {"p50", sum.recoveries.quantile({1, 2})},
                           {"p99", sum.recoveries.quantile({99, 100})},
                           {"max", sum.recoveries.max()}};
  return row_json({{"format", present_formats.sweep},
                   {"tool", plan.tool},
                   {"seeds", plan.seeds},
                   {"complete", result.part().ended != SweepEnd::interrupted},
                   {"ended", name_of(result.part().ended)},
                   {"verdict", name_of(result.verdict())},
                   {"exit_code", static_cast<std::uint64_t>(result.exit_code())},
                   {"expect_violation", plan.expect_violation},
                   {"claim", headline_claim(result)},
                   {"safe_cells", safe_cells_sentence(result)},
                   {"safety_map", json_cell(to_json(safety_map(result).texts()))},
                   {"runs", sum.runs()},
                   {"held", sum.held},
                   {"violated", sum.violated},
                   {"inconclusive", sum.inconclusive},
                   {"starved", sum.starved},
                   {"missed", sum.runs_missing_bound},
                   {"reservations", json_cell(to_json(reservations(result)))},
                   {"notes", json_cell(to_json(notes_of_cells(plan)))},
                   {"min_runs", plan.min_runs},
                   {"determinism_checks", result.totals().repeated},
                   {"diverged", result.totals().diverged},
                   {"events", sum.events},
                   {"ok", sum.ok_operations},
                   {"open", sum.open_operations},
                   {"elections", sum.elections},
                   {"crashes", sum.crashes},
                   {"dropped", sum.dropped_messages},
                   {"faults", sum.fired_fault_count},
                   {"faults_by_kind", json_cell(to_json(sum.fired_faults))},
                   {"faults_text", faults_text(result)},
                   {"outage", outage_sentence(result)},
                   {"outages", list_cell(outage_table(sum).rows)},
                   {"asked_metrics", json_cell(to_json(plan.asked_metrics))},
                   {"axis_names", json_cell(to_json(plan.axis_names))},
                   {"values", list_cell(cells)},
                   {"coverage", json_cell(plan.reports_coverage() ? to_json(sum.goals) : "[]")},
                   {"assertions", json_cell(to_json(sum.tallies.assertions))},
                   {"commands", json_cell(to_json(sum.tallies.commands))},
                   {"known_failures", json_cell(to_json(sum.tallies.known_failures))},
                   {"recovery_ns", object_cell(recovery)},
                   {"failures", list_cell(failure_rows(result))},
                   {"corpus", json_cell(to_json(result.part().corpus))}});
}

std::string sweep_md(const SweepResult& result) {
  std::string text = formatted("## {}: {}\n\n", verdict_word(result),
                               markdown(joined({headline_claim(result), standing_of(result)})));
  if (const std::string cells = safe_cells_sentence(result); !cells.empty())
    text += formatted("{}\n\n{}\n", markdown(cells), table_markdown(safety_map(result)));
  text += formatted("Faults: {}.\n\n", markdown(faults_text(result)));
  const std::string early_stop = early_stop_text(result.part());
  if (!early_stop.empty()) text += formatted("Runs completed: {}.\n\n", early_stop);
  if (result.totals().diverged > 0) {
    text += formatted(
        "**Not deterministic**: {} runs came out differently the second time, first seed {}.\n\n",
        with_commas(result.totals().diverged), result.totals().first_diverged->seed);
  }
  for (const CorpusCase& each : result.part().corpus)
    text += formatted("- {}: {}\n", markdown(each.file), markdown(to_text(each)));
  if (!result.part().corpus.empty()) text += "\n";
  for (const Note& each : reservations(result)) text += markdown(each.message) + ".\n\n";
  text += joined({table_markdown(cell_table(result, max_markdown_cells)),
                  table_markdown(metric_table(result, max_markdown_metric_cells)),
                  tallies_md(result.sum().tallies), goals_md(result)},
                 "\n");
  return formatted("{}{}\nSeeds {}; exercised: {}.\n", text, failures_md(result),
                   result.plan().seeds, exercised_text(result.sum()));
}

void write_sweep(const SweepResult& result, const ResultDirectory& directory) {
  const std::string summary = sweep_json(result);
  const std::string grid = grid_csv(result);
  directory.write("summary.json", summary);
  directory.write("summary.md", sweep_md(result));
  directory.write("grid.csv", grid);
  directory.write("report.html", sweep_page(summary, grid, result.sum().recoveries));
  directory.write("junit.xml", junit_xml(result));
  const auto latencies = [](const CellTotals& cell, const std::string& row_prefix) {
    return latency_rows(cell.metrics.requests, row_prefix);
  };
  const auto selections = [](const CellTotals& cell, const std::string& row_prefix) {
    std::string rows;
    for (const SelectedTotals& each : cell.metrics.selected)
      rows += selection_rows(each.selection, each.requests, row_prefix);
    return rows;
  };
  const auto elections = [](const CellTotals& cell, const std::string& row_prefix) {
    return histogram_rows(cell.failovers, row_prefix);
  };
  write_histogram(result, "latency.csv", latency_columns, latencies, directory);
  write_histogram(result, "selections.csv", selection_columns, selections, directory);
  write_histogram(result, "elections.csv", histogram_columns, elections, directory);
}

}  // namespace ballast
