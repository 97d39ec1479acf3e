#include "sim/sweep/commands/sweep_output.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/present.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/statistics.h"
#include "sim/run/figures.h"
#include "sim/scenario/json.h"
#include "sim/scenario/notes.h"
#include "sim/sweep/commands/github.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

constexpr std::size_t max_cells_shown = 40;

// Formats a latency, with its 95 % interval if there are several runs.
std::string figure(Duration value, const OverRuns& of_runs) {
  if (of_runs.runs() == 0) return "-";
  if (of_runs.runs() == 1) return rounded(value);
  Estimate estimate = of_runs.estimate({95, 100});
  estimate.mean = value.ns << fine_bits;
  return to_text(estimate);
}

std::string cells(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  const std::size_t shown = std::min(plan.cells.size(), max_cells_shown);
  std::vector<std::vector<std::string>> rows{
      {"", "runs", "held", "violated", "inconclusive", "failed", "open", "ok/s", "p50", "p99"}};
  for (std::size_t i = 0; i < shown; ++i) {
    const CellTotals& cell = result.totals().cells[i];
    const LatencyFigures latency = cell.latency();
    rows.push_back({visible(label(plan, plan.cells[i])), with_commas(cell.runs()),
                    with_commas(cell.held), with_commas(cell.violated),
                    with_commas(cell.inconclusive), failed_share(latency), open_share(cell),
                    ok_per_second(cell), latency.requests == 0 ? "-" : rounded(latency.p50),
                    figure(latency.p99, cell.p99)});
  }
  std::string text = aligned(rows);
  if (shown < plan.cells.size()) {
    text += "  and " + with_commas(plan.cells.size() - shown) + " more in grid.csv\n";
  }
  if (result.sum().failures.count() > 0) text += "  " + std::string(failures_count) + "\n";
  const std::vector<CellTotals>& all = result.totals().cells;
  if (std::any_of(all.begin(), all.end(),
                  [](const CellTotals& cell) { return is_backlog(cell.open, cell.invoked); })) {
    text +=
        "  the latencies omit most open requests; a large share of them is a sign of overload\n";
  }
  return text;
}

// Shows each figure of the meters: one line for a single cell, else a table of the cells.
std::string measured(const SweepResult& result) {
  const SweepPlan& plan = result.plan();
  std::string text;
  for (std::size_t i = 0; i < plan.figures.size(); ++i) {
    const auto& [name, unit] = plan.figures[i];
    const OverRuns all = result.sum().figure(i);
    if (all.runs() == 0) continue;
    if (plan.single()) {
      text += labelled(text.empty() ? "measured" : "", name + " " + figure_words(unit, all));
      continue;
    }
    std::vector<std::vector<std::string>> rows;
    for (std::size_t cell = 0; cell < std::min(plan.cells.size(), max_cells_shown); ++cell) {
      rows.push_back({"  " + visible(label(plan, plan.cells[cell])),
                      figure_words(unit, result.totals().cells[cell].figure(i))});
    }
    text += "  " + name + "\n" + aligned(rows);
  }
  return text;
}

std::string corpus(const SweepPart& part, const Painter& paint, const std::string& consent) {
  std::uint64_t repeated = 0;
  std::uint64_t good = 0;
  std::string text;
  for (const CorpusCase& each : part.corpus) {
    if (each.tests_nothing()) {
      text += wrapped(visible(each.file) + ": " + to_text(each));
      continue;
    }
    ++repeated;
    good += is_good(each.result);
    if (is_good(each.result)) continue;
    text += wrapped(paint(Color::red, visible(each.file)) + ": " + to_text(each));
    text += "    " + each.command() + consent + "\n";
  }
  if (part.corpus.empty()) return {};
  return labelled("corpus", counted(repeated, "earlier failure") +
                                " repeated: " + with_commas(good) + " as expected") +
         text;
}

// Counts the coverage goals that were reached, and lists the others.
std::string goals(const SweepResult& result) {
  std::vector<std::string> reached;
  std::vector<std::string> missed;
  for (const GoalTotal& goal : result.sum().goals) {
    if (goal.is_missed()) {
      missed.push_back(goal.algorithm + "." + goal.goal);
    } else if (goal.count > 0) {
      reached.push_back(goal.goal);
    }
  }
  if (reached.empty() && missed.empty()) return {};
  std::string text =
      labelled("goals", with_commas(reached.size()) + " of " +
                            with_commas(reached.size() + missed.size()) + " covered");
  std::string list;
  for (const std::string& gap : missed) list += (list.empty() ? "" : ", ") + gap;
  if (!missed.empty()) text += wrapped("  never reached: " + list);
  return text;
}

std::string recovery(const SweepResult& result) {
  const Histogram& h = result.sum().recoveries;
  if (h.count() == 0) return {};
  return labelled("recovery", "p50 " + rounded(h.quantile({1, 2})) + ", p99 " +
                                  rounded(h.quantile({99, 100})) + ", max " + rounded(h.max()) +
                                  " from healing to the first answer, " +
                                  counted(h.count(), "run"));
}

std::string cell_notes(const SweepPlan& plan) {
  std::vector<LabelledNotes> all;
  for (const SweepCell& cell : plan.cells) all.push_back({label(plan, cell), cell.notes});
  std::string text;
  for (const std::string& note : distinct_notes(all)) text += wrap("  note         ", note, 15);
  return text;
}

std::string headline(const SweepResult& result, const Painter& paint) {
  std::string text;
  switch (result.verdict()) {
    case Verdict::held:
      text = paint(Color::green, "HELD");
      break;
    case Verdict::violated:
      text = paint(Color::red, "VIOLATED");
      break;
    case Verdict::inconclusive:
      text = paint(Color::yellow, "INCONCLUSIVE");
      break;
  }
  text += "  " + claim(result);
  if (result.sum().violated > 0 && result.as_expected()) text += ", as expected";
  if (result.part().ended == SweepEnd::interrupted) {
    text += ", " + paint(Color::yellow, "INCOMPLETE: it was interrupted");
  }
  if (result.sum().missed > 0) text += ", " + paint(Color::red, "NOT AS EXPECTED");
  if (result.too_few()) {
    text += ", " + paint(Color::yellow,
                         "TOO FEW: --min-runs asks for " + with_commas(result.plan().min_runs));
  }
  if (result.lacks_goals()) {
    text += ", " + paint(Color::yellow, counted(result.missed_goals(), "goal") + " never reached");
  }
  text += "\n";
  for (const SweepResult::File& file : result.files()) {
    if (file.verdict != SweepResult::FileVerdict::held_instead) continue;
    text += "  " + paint(Color::red, "NOT AS EXPECTED") + ": no run of " + visible(file.name) +
            " is violated, but the scenario expects it\n";
  }
  return text;
}

std::string failures(const SweepResult& result, const std::string& results, const Painter& paint,
                     const std::string& consent) {
  std::string text;
  const SweepTotals& totals = result.totals();
  for (std::size_t i = 0; i < totals.written(); ++i) {
    const FailureKind& kind = totals.kinds[i];
    const SweepCell& cell = result.plan().cells[static_cast<std::size_t>(kind.cell)];
    const std::string where =
        result.plan().single() ? "" : visible(label(result.plan(), cell)) + ", ";
    text += wrapped(paint(Color::bold, kind.property) + " after " + kind.how);
    text += wrapped("  " + share(kind, result.sum()) + ", first " + where + "seed " +
                    std::to_string(kind.first.seed));
    text += wrapped("  " + kind.first.sentence);
    if (!kind.shrunk.empty()) text += wrapped("  smallest schedule found: " + kind.shrunk);
    const std::string folder = results + "/" + failure_folder(kind);
    text += "    " + own_command("replay") + shell_quoted(folder) + consent + "\n";
    if (result.plan().expect_violation || cell.expect == Verdict::violated) continue;
    const std::string& kept_in = result.plan().corpus;
    text += "    when fixed: " + fixed_command(folder, kept_in.empty() ? usual_corpus : kept_in) +
            consent + "\n";
  }
  if (totals.written() < totals.kinds.size()) {
    text += "  and " + counted(totals.kinds.size() - totals.written(), "more kind") +
            " of failure, not recorded; runs.csv has their seeds\n";
  }
  return text;
}

// Names the profile whose faults the sweep has added, because the user may not have asked for one.
std::string random_faults(const SweepPlan& plan) {
  for (const SweepCell& cell : plan.cells) {
    Problems ignored;
    const std::optional<Value> profile = parse_json(cell.profile, "", ignored);
    if (const Value* name = profile ? profile->find("name") : nullptr) {
      return ", random faults of the profile " + visible(name->text) + " (off: --profile none)";
    }
  }
  return {};
}

std::string sweep_text(const SweepResult& result, const std::string& results, bool quiet,
                       const Painter& paint, const std::string& consent) {
  const SweepPlan& plan = result.plan();
  const CellTotals& sum = result.sum();
  std::string text;
  if (!quiet) {
    const bool single = plan.single();
    text += paint(Color::bold, single ? visible(plan.cells[0].name)
                                      : counted(plan.cells.size(), "cell") + " of a grid");
    text += "  " +
            paint(Color::dim, (single ? visible(plan.cells[0].file) + ", " : "") + "seeds " +
                                  plan.seeds + random_faults(plan)) +
            "\n";
    text += corpus(result.part(), paint, consent);
    text += labelled("runs", with_commas(sum.runs()) + ": " + with_commas(sum.held) + " held, " +
                                 with_commas(sum.violated) + " violated, " +
                                 with_commas(sum.inconclusive) + " inconclusive");
    const SeedList seeds = SeedList::parse(plan.seeds);
    if (const std::string alone = seeds.alone(); !alone.empty()) text += labelled("", alone);
    const std::string less = shortfall(result.part());
    if (!less.empty()) text += labelled("completed", less);
    text += labelled("exercised", exercised(sum));
    text += goals(result) + recovery(result);
    text +=
        labelled("repeated", counted(result.totals().repeated, "run") + ", " +
                                 (result.totals().diverged == 0
                                      ? "each with the same outcome"
                                      : with_commas(result.totals().diverged) +
                                            " DIFFERENT: not deterministic, first seed " +
                                            std::to_string(result.totals().first_diverged->seed)));
    if (!single) text += cells(result);
    text += measured(result) + cell_notes(plan);
  }
  text += headline(result, paint);
  text += failures(result, results, paint, consent);
  for (const std::string& each : reservations(result)) text += wrapped(visible(each));
  text += labelled("results", visible(results));
  text += labelled("page", visible(results) + "/report.html");
  if (sum.ok > 0) text += labelled("plot", plot_command(results));
  return text;
}

}  // namespace

ExitCode exit_code(const SweepResult& result) {
  if (result.part().ended == SweepEnd::interrupted) return ExitCode::interrupted;
  ExitCode code = result.part().totals.diverged > 0 ? ExitCode::diverged : ExitCode::held;
  if (result.too_few() || result.sum().runs() == 0 || result.lacks_goals())
    code = worse(code, ExitCode::inconclusive);
  for (const CorpusCase& each : result.part().corpus) {
    if (is_good(each.result)) continue;
    const bool back = each.result == CorpusResult::regression;
    code = worse(code, back ? ExitCode::violated : ExitCode::inconclusive);
  }
  for (const SweepResult::File& file : result.files()) {
    switch (file.verdict) {
      case SweepResult::FileVerdict::as_expected:
        break;
      case SweepResult::FileVerdict::violated:
        code = worse(code, ExitCode::violated);
        break;
      case SweepResult::FileVerdict::missed:
        code = worse(code, ExitCode::too_slow);
        break;
      case SweepResult::FileVerdict::held_instead:
        code = worse(code,
                     result.plan().expect_violation ? ExitCode::violated : ExitCode::inconclusive);
        break;
      case SweepResult::FileVerdict::inconclusive:
        code = worse(code, ExitCode::inconclusive);
        break;
    }
  }
  return code;
}

std::string present_shard(const SweepPart& part, const std::string& results) {
  const std::string less = shortfall(part);
  return "shard " + std::to_string(part.shard.index) + " of " + std::to_string(part.shard.count) +
         ": " + (less.empty() ? counted(part.rows, "run") : less) +
         "; ballast merge checks all shards together\n" + labelled("results", visible(results));
}

ExitCode show_sweep(const SweepResult& result, const std::string& path, Format format, bool quiet,
                    const Painter& paint, const std::string& consent) {
  const std::string text =
      format == Format::json ? sweep_json(result) : sweep_text(result, path, quiet, paint, consent);
  add_step_summary(sweep_md(result));
  if (!print(text)) return ExitCode::io_error;
  // Annotations would corrupt JSON output.
  if (on_github() && format == Format::text && !print_commands(github_annotations(result))) {
    return ExitCode::io_error;
  }
  return exit_code(result);
}

}  // namespace ballast
