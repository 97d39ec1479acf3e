#include "sim/sweep/commands/sweep_output.h"

#include <ranges>
#include <span>

#include "sim/base/invocation.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/pictures.h"
#include "sim/command/present.h"
#include "sim/measure/metric.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/statistics.h"
#include "sim/output/story/story.h"
#include "sim/output/tallies.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

// A longer table would flood the terminal. grid.csv has all cells.
constexpr std::size_t max_cells_shown = 40;

void add_corpus(const SweepPart& part, const std::string& consent_flags,
                std::vector<ResultLine>& lines) {
  if (part.corpus.empty()) return;
  std::uint64_t repeated = 0;
  std::uint64_t passed = 0;
  for (const CorpusCase& each : part.corpus) {
    repeated += !each.tests_nothing();
    passed += !each.tests_nothing() && each.passes();
  }
  lines.push_back(
      {"corpus", formatted("{} repeated: {} as expected{}", counted(repeated, "earlier failure"),
                           with_commas(passed),
                           passed == repeated ? "" : formatted(", {} NOT", repeated - passed))});
  for (const CorpusCase& each : part.corpus) {
    if (each.tests_nothing() || !each.passes())
      lines.push_back({"corpus", formatted("{}: {}", visible(each.file), to_text(each))});
    if (!each.passes() && !each.tests_nothing())
      lines.push_back({"corpus", each.command() + consent_flags, /*is_verbatim=*/true});
  }
}

// Counts the coverage goals that were reached, and perhaps lists the others.
void add_coverage(const CellTotals& sum, bool lists_missed, std::vector<ResultLine>& lines) {
  std::size_t reached = 0;
  std::vector<std::string> missed;
  for (const GoalTotal& goal : sum.goals) {
    reached += goal.count > 0;
    if (goal.is_missed()) missed.push_back(goal.label());
  }
  if (reached + missed.size() > 0)
    lines.push_back(
        {"coverage", formatted("{} of {} goals reached", reached, reached + missed.size())});
  if (lists_missed && !missed.empty())
    lines.push_back({"coverage", "never reached: " + joined(missed)});
}

std::vector<ResultLine> sweep_details(const SweepResult& result, const std::string& consent_flags) {
  const CellTotals& sum = result.sum();
  const SweepTotals& totals = result.totals();
  std::vector<ResultLine> lines;
  lines.push_back({"faults", visible(faults_text(result))});
  add_corpus(result.part(), consent_flags, lines);
  lines.push_back({"runs", formatted("{}: {} held, {} violated, {} inconclusive",
                                     with_commas(sum.runs()), with_commas(sum.held),
                                     with_commas(sum.violated), with_commas(sum.inconclusive))});
  lines.push_back({"runs", SeedList::parse(result.plan().seeds).single_seed_hint()});
  lines.push_back({"completed", early_stop_text(result.part())});
  lines.push_back({"exercised", exercised_text(sum)});
  lines.append_range(tally_lines(sum.tallies));
  // A scenario's own faults do not aim at the goals, so missing some of them is no news.
  const bool lists_missed = result.plan().has_random_faults() || result.plan().until_covered;
  if (result.plan().reports_coverage()) add_coverage(sum, lists_missed, lines);
  if (const Histogram& recoveries = sum.recoveries; recoveries.count() > 0) {
    lines.push_back(
        {"recovery",
         formatted("p50 {}, p99 {}, max {} from healing to the first answer, {}",
                   rounded(recoveries.quantile({1, 2})), rounded(recoveries.quantile({99, 100})),
                   rounded(recoveries.max()), counted(recoveries.count(), "run"))});
  }
  lines.push_back(
      {"repeated",
       joined({counted(totals.repeated, "run"),
               totals.diverged == 0
                   ? "each with the same outcome"
                   : formatted("{} DIFFERENT: not deterministic, first seed {}",
                               with_commas(totals.diverged), totals.first_diverged->seed)})});
  return lines;
}

std::vector<ResultLine> failure_lines(const SweepResult& result, const std::string& result_path,
                                      const std::string& consent_flags) {
  const SweepPlan& plan = result.plan();
  const SweepTotals& totals = result.totals();
  std::vector<ResultLine> lines;
  const auto add_line = [&](const std::string& text) { lines.push_back({"", text}); };
  const auto add_verbatim_line = [&](const std::string& text) {
    lines.push_back({.label = "", .text = text, .is_verbatim = true});
  };
  add_line(safe_cells_sentence(result));
  for (const FailureKind& kind : totals.recorded_kinds()) {
    const CellSpec& cell = plan.cells[kind.cell];
    add_line(formatted("{} after {}", kind.property, kind.fault_kinds));
    add_line(formatted("  {}, first {}seed {}", failure_share_text(kind, result),
                       plan.is_single_scenario() ? "" : visible(cell_label(plan, cell)) + ", ",
                       kind.first.seed));
    add_line((kind.shrunk_schedule.empty() ? "  " : "  shrunk: ") + kind.first.sentence);
    if (!kind.shrunk_schedule.empty())
      add_line("  smallest schedule found: " + kind.shrunk_schedule);
    // The story begins with the sentence above. Of a long one, only the end is shown.
    constexpr std::size_t last_story_lines = 20;
    std::span<const std::string> shown = kind.story | std::views::drop(1);
    if (lines_in_terminal(shown) > lines_of_screen) {
      while (lines_in_terminal(shown) > last_story_lines) shown = shown.subspan(1);
      add_verbatim_line(formatted("the whole story: {}/{}/violation.md; it ends:",
                                  visible(result_path), failure_folder(kind)));
    }
    for (const std::string& sentence : shown) add_line("    " + sentence);
    if (!kind.known_as.empty()) add_verbatim_line(set_aside_advice(kind.known_as));
    if (kind.is_recording_interrupted) {
      add_line("  not recorded yet; --resume records it, and this command repeats the run:");
      add_verbatim_line(run_command(cell, kind.first.seed, kind.first.variant, consent_flags));
      continue;
    }
    const std::string folder = formatted("{}/{}", result_path, failure_folder(kind));
    if (const std::string log = program_log_in(folder); !log.empty())
      add_verbatim_line("log: " + visible(log));
    add_verbatim_line(own_command("replay") + shell_quoted(folder) + consent_flags);
    if (plan.expect_violation || cell.expect == Verdict::violated) continue;
    add_verbatim_line("inspect: " + inspect_command(folder) + consent_flags);
    add_verbatim_line(formatted(
        "when fixed: {}{}", fixed_command(folder, plan.corpus.empty() ? usual_corpus : plan.corpus),
        consent_flags));
  }
  if (const std::size_t more = totals.kinds.size() - totals.recorded_kinds().size(); more > 0) {
    add_line(formatted("and {} of failure, not recorded; runs.csv has their seeds",
                       counted(more, "more kind")));
  }
  for (const Note& each : reservations(result)) add_line(visible(each.message));
  return lines;
}

// The figures of a grid would bury its violations, unless the user has asked for some.
std::vector<ResultTable> sweep_tables(const SweepResult& sweep) {
  const SweepPlan& plan = sweep.plan();
  if (plan.is_single_scenario()) return {metric_table(sweep, max_cells_shown)};
  const ResultTable map = safety_map(sweep);
  if (!map.rows.empty() && plan.asked_metrics.empty()) return {map};
  const ResultTable cells = cell_table(sweep);
  ResultTable metrics = metric_table(sweep, max_cells_shown);
  if (plan.has_random_faults() && metrics.rows.size() > max_cells_shown) metrics = {};
  for (const std::string& footnote : cells.footnotes) std::erase(metrics.footnotes, footnote);
  return {cells, metrics, map};
}

// Returns the claim with the earliest run that keeps the sweep from passing, and has no folder.
const CellClaim* first_to_look_into(const SweepResult& sweep) {
  const CellClaim* first = nullptr;
  for (const CellClaim& each : sweep.claims()) {
    if (each.passes() || !each.example || is_counted_violation(each) ||
        is_left_by_violations(each, sweep))
      continue;
    if (first == nullptr || each.example->run < first->example->run) first = &each;
  }
  return first;
}

Result sweep_result(const SweepResult& sweep, const std::string& result_path, bool quiet,
                    const std::string& consent_flags) {
  const SweepPlan& plan = sweep.plan();
  Result result{
      .headline = verdict_word(sweep) + "  " + joined({headline_claim(sweep), standing_of(sweep)}),
      .verdict = sweep.verdict(),
      .explanation = failure_lines(sweep, result_path, consent_flags),
      .next = {{"results", visible(result_path)}, {"page", visible(result_path) + "/report.html"}}};
  if (const CellClaim* open = first_to_look_into(sweep)) {
    result.next.push_back({open->is_open() ? "inconclusive" : "repeat",
                           run_command(plan.cells[*open->cell], open->example->seed,
                                       open->example->variant, consent_flags)});
  }
  // Random faults are there to find bugs, and their outages say little about the system.
  const bool reports_outages = !plan.has_random_faults() && sweep.sum().had_faults_or_failures();
  const std::string extremes = extremes_sentence(sweep);
  // A grid that asks for metrics needs no outages, unless one that outlasts a run cuts a value
  // short.
  const bool is_cut_short =
      sweep.sum().runs_ending_in_outage + sweep.sum().runs_ending_in_failover > 0;
  if (reports_outages && (extremes.empty() || is_cut_short))
    result.explanation.push_back({"", outage_sentence(sweep)});
  result.explanation.push_back({"", extremes});
  result.ends_with_answer = !extremes.empty();
  if (quiet) return result;
  result.title = plan.is_single_scenario() ? plan.cells[0].name
                                           : counted(plan.cells.size(), "cell") + " of a grid";
  result.method =
      joined({plan.is_single_scenario() ? plan.cells[0].file : "", "seeds " + plan.seeds});
  result.details = sweep_details(sweep, consent_flags);
  result.tables = sweep_tables(sweep);
  if (plan.is_single_scenario() && reports_outages)
    result.tables.push_back(outage_table(sweep.sum()));
  result.notes = notes_of_cells(plan);
  return result;
}

}  // namespace

std::string shard_summary_text(const SweepPart& part, const std::string& result_path) {
  const std::string early_stop = early_stop_text(part);
  return formatted("shard {} of {}: {}; ballast merge checks all shards together\n{}",
                   part.shard.index, part.shard.count,
                   early_stop.empty() ? counted(part.rows, "run") : early_stop,
                   labelled("results", visible(result_path)));
}

ExitCode show_sweep(const SweepResult& result, const std::string& path, Format format, bool quiet,
                    const Painter& paint, const std::string& consent_flags, bool plot) {
  Result shown = sweep_result(result, path, quiet, consent_flags);
  const bool has_outages = result.plan().is_single_scenario() &&
                           result.sum().had_faults_or_failures() && result.sum().worst_outage;
  const ExitCode plot_code =
      plot || result.sum().ok_operations > 0
          ? add_picture(shown, path, has_outages ? "outages" : "metrics", plot)
          : ExitCode::held;
  const std::string text = format == Format::json ? sweep_json(result) : result_text(shown, paint);
  add_step_summary(sweep_md(result));
  if (!print(text)) return ExitCode::io_error;
  // Annotations would corrupt JSON output.
  if (format == Format::text && !print_github_annotations(result)) return ExitCode::io_error;
  return result.exit_code() == ExitCode::held ? plot_code : result.exit_code();
}

}  // namespace ballast
