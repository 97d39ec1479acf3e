#include "sim/sweep/results/cases.h"

#include "sim/base/text.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

std::string verdict_counts_text(const CellTotals& totals) {
  return formatted("{}: {} held, {} violated, {} inconclusive", counted(totals.runs(), "run"),
                   with_commas(totals.held), with_commas(totals.violated),
                   with_commas(totals.inconclusive));
}

std::string example_with_command(const SweepCell& cell, const ExampleRun& example) {
  return example.sentence + "\n" + run_command(cell, example.seed);
}

SweepCase case_of_corpus(const CorpusCase& entry) {
  if (entry.tests_nothing())
    return {.group = "corpus", .name = entry.file, .message = entry.sentence, .is_skipped = true};
  if (is_passing(entry.result)) return {"corpus", entry.file};
  const bool is_back = entry.result == CorpusResult::regression;
  return {"corpus", entry.file, is_back ? ExitCode::violated : ExitCode::inconclusive,
          to_text(entry), entry.command()};
}

// A file is judged as a whole, because an expected violation need not show in each of its cells.
// If the file fails, each cell says what it has added to that.
SweepCase case_of_cell(const SweepResult& result, std::size_t index) {
  using FileVerdict = SweepResult::FileVerdict;
  const SweepPlan& plan = result.plan();
  const SweepCell& cell = plan.cells[index];
  const CellTotals& totals = result.totals().cells[index];
  const auto with = [&](ExitCode code, std::string message,
                        const std::optional<ExampleRun>& example) {
    return SweepCase{cell.file, plan.is_single_scenario() ? cell.name : cell_label(plan, cell),
                     code, std::move(message), example ? example_with_command(cell, *example) : ""};
  };
  const FileVerdict file = result.verdict_of(cell);
  if (file == FileVerdict::as_expected) return with(ExitCode::held, "", {});
  if (file == FileVerdict::held_unexpectedly)
    return with(plan.expect_violation ? ExitCode::violated : ExitCode::inconclusive,
                verdict_counts_text(totals) + "; the scenario expects a violation", {});
  if (totals.violated > (cell.expect == Verdict::violated ? totals.as_expected : 0)) {
    SweepCase violated =
        with(ExitCode::violated, verdict_counts_text(totals), totals.first_violated);
    violated.has_new_violations = true;
    return violated;
  }
  if (totals.first_missed_bound && !plan.expect_violation)
    return with(ExitCode::too_slow, counted(totals.runs_missing_bound, "run") + " missed a bound",
                totals.first_missed_bound);
  if (totals.inconclusive_example() &&
      (plan.expect_violation || cell.expect != Verdict::inconclusive))
    return with(ExitCode::inconclusive, verdict_counts_text(totals), totals.inconclusive_example());
  if (totals.runs() == 0) return with(ExitCode::inconclusive, "no run was made", {});
  if (holds_unexpectedly(cell, totals))
    return with(ExitCode::inconclusive,
                verdict_counts_text(totals) + "; the scenario expects to be inconclusive", {});
  return with(ExitCode::held, "", {});
}

void add_missed_demands(const SweepResult& result, std::vector<SweepCase>& cases) {
  const SweepTotals& totals = result.totals();
  if (result.has_too_few_runs())
    cases.push_back({"sweep", "enough runs", ExitCode::inconclusive,
                     formatted("{} of at least {} runs", with_commas(result.sum().runs()),
                               with_commas(result.plan().min_runs))});
  if (result.misses_required_goals())
    cases.push_back({"sweep", "coverage", ExitCode::inconclusive,
                     counted(result.missed_goal_count(), "coverage goal") + " never reached"});
  if (const std::string why = result.why_template_is_untested(); !why.empty())
    cases.push_back({"sweep", "commands", ExitCode::inconclusive, why});
  if (totals.diverged > 0)
    cases.push_back({"sweep", "deterministic", ExitCode::diverged,
                     with_commas(totals.diverged) + " runs differed when repeated",
                     "first seed " + std::to_string(totals.first_diverged->seed)});
  if (result.part().ended == SweepEnd::interrupted)
    cases.push_back({"sweep", "complete", ExitCode::interrupted, early_stop_text(result.part())});
}

}  // namespace

std::vector<SweepCase> cases_of(const SweepResult& result) {
  std::vector<SweepCase> cases;
  for (const CorpusCase& each : result.part().corpus)
    cases.emplace_back(case_of_corpus(each)).is_corpus_entry = true;
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i)
    cases.push_back(case_of_cell(result, i));
  add_missed_demands(result, cases);
  return cases;
}

ExitCode exit_code(const SweepResult& result) {
  ExitCode code = ExitCode::held;
  for (const SweepCase& each : cases_of(result)) code = worse(code, each.code);
  return code;
}

std::string standing_of(const SweepResult& result) {
  const ExitCode code = exit_code(result);
  if (code == ExitCode::interrupted) return "INCOMPLETE: it was interrupted";
  if (code == ExitCode::diverged) return "NOT DETERMINISTIC";
  if (code == ExitCode::held) return result.verdict() == Verdict::held ? "" : "as expected";
  const bool leads_with_miss = code == ExitCode::too_slow && result.verdict() != Verdict::violated;
  return leads_with_miss || code == exit_code(result.verdict()) ? "" : "NOT AS EXPECTED";
}

}  // namespace ballast
