#include "sim/base/escape.h"
#include "sim/output/files/invocation.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

class JunitSuite {
 public:
  void add_pass(std::string_view group, std::string_view name) { add(group, name, "/>\n"); }
  void add_skipped(std::string_view group, std::string_view name, std::string_view message) {
    add_with_message(group, name, "skipped", message, "");
  }
  // In JUnit's terms, a violation is a failure and an inconclusive result is an error.
  void add_failure(std::string_view group, std::string_view name, std::string_view message,
                   std::string_view text) {
    ++failures_;
    add_with_message(group, name, "failure", message, text);
  }
  void add_error(std::string_view group, std::string_view name, std::string_view message,
                 std::string_view text) {
    ++errors_;
    add_with_message(group, name, "error", message, text);
  }
  std::string text(std::string_view name) const {
    const std::string counts =
        formatted(" tests=\"{}\" failures=\"{}\" errors=\"{}\"", tests_, failures_, errors_);
    return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites" + counts +
           ">\n <testsuite name=\"" + xml(name) + "\"" + counts + ">\n" + cases_xml_ +
           " </testsuite>\n</testsuites>\n";
  }

 private:
  void add(std::string_view group, std::string_view name, const std::string& rest) {
    ++tests_;
    cases_xml_ +=
        formatted("  <testcase classname=\"{}\" name=\"{}\"{}", xml(group), xml(name), rest);
  }
  void add_with_message(std::string_view group, std::string_view name, std::string_view element,
                        std::string_view message, std::string_view text) {
    const std::string tag(element);
    add(group, name,
        formatted(">\n   <{} message=\"{}\">{}</{}>\n  </testcase>\n", tag, xml(message), xml(text),
                  tag));
  }

  std::string cases_xml_;
  std::uint64_t tests_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t errors_ = 0;
};

std::string verdict_counts_text(const CellTotals& totals) {
  return formatted("{} runs: {} held, {} violated, {} inconclusive", with_commas(totals.runs()),
                   with_commas(totals.held), with_commas(totals.violated),
                   with_commas(totals.inconclusive));
}

std::string example_with_command(const SweepCell& cell, const ExampleRun& example) {
  return example.sentence + "\n" + run_command(cell, example.seed);
}

void add_cell(const SweepResult& result, std::size_t i, JunitSuite& suite) {
  const SweepPlan& plan = result.plan();
  const SweepCell& cell = plan.cells[i];
  const CellTotals& totals = result.totals().cells[i];
  const std::string name = plan.is_single_scenario() ? cell.name : cell_label(plan, cell);
  const SweepResult::FileVerdict verdict = result.verdict_of(cell);
  if (verdict == SweepResult::FileVerdict::held_unexpectedly) {
    const std::string why = verdict_counts_text(totals) + "; the scenario expects a violation";
    return plan.expect_violation ? suite.add_failure(cell.file, name, why, "")
                                 : suite.add_error(cell.file, name, why, "");
  }
  if (totals.violated > 0 && verdict == SweepResult::FileVerdict::violated) {
    return suite.add_failure(cell.file, name, verdict_counts_text(totals),
                             example_with_command(cell, *totals.first_violated));
  }
  if (totals.first_missed_bound && verdict == SweepResult::FileVerdict::missed_bound) {
    return suite.add_failure(cell.file, name,
                             counted(totals.runs_missing_bound, "run") + " missed a bound",
                             example_with_command(cell, *totals.first_missed_bound));
  }
  // If a violation is expected, one violated cell of the file is enough.
  const bool expects_violation = plan.expect_violation || cell.expect == Verdict::violated;
  if (verdict == SweepResult::FileVerdict::as_expected && expects_violation) {
    return suite.add_pass(cell.file, name);
  }
  if (totals.inconclusive_example()) {
    return suite.add_error(cell.file, name, verdict_counts_text(totals),
                           example_with_command(cell, *totals.inconclusive_example()));
  }
  if (totals.runs() == 0) return suite.add_error(cell.file, name, "no run was made", "");
  suite.add_pass(cell.file, name);
}

}  // namespace

std::string junit_xml(const SweepResult& result) {
  JunitSuite suite;
  for (const CorpusCase& each : result.part().corpus) {
    const std::string replay_command = each.command();
    if (each.tests_nothing()) {
      suite.add_skipped("corpus", each.file, each.sentence);
    } else if (is_passing(each.result)) {
      suite.add_pass("corpus", each.file);
    } else if (each.result == CorpusResult::regression) {
      suite.add_failure("corpus", each.file, to_text(each), replay_command);
    } else {
      suite.add_error("corpus", each.file, to_text(each), replay_command);
    }
  }
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) add_cell(result, i, suite);
  if (result.has_too_few_runs()) {
    suite.add_error("sweep", "enough runs",
                    formatted("{} of at least {} runs", with_commas(result.sum().runs()),
                              with_commas(result.plan().min_runs)),
                    "");
  }
  if (result.totals().diverged > 0) {
    suite.add_failure("sweep", "deterministic",
                      with_commas(result.totals().diverged) + " runs differed when repeated",
                      "first seed " + std::to_string(result.totals().first_diverged->seed));
  }
  return suite.text("ballast sweep");
}

}  // namespace ballast
