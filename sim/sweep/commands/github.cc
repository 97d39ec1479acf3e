#include "sim/sweep/commands/github.h"

#include <cstdlib>
#include <fstream>

#include "sim/command/terminal.h"
#include "sim/sweep/results/phrases.h"

namespace ballast {
namespace {

// GitHub shows at most this many error annotations for one step.
constexpr std::size_t max_annotations = 10;

std::string annotation(const std::string& file, const std::string& title,
                       const std::string& message) {
  return formatted("::error file={},title={}::{}\n", github_property(file), github_property(title),
                   github_message(message));
}

}  // namespace

std::string github_annotations(const SweepResult& result) {
  std::string text;
  std::size_t annotation_count = 0;
  for (const CorpusCase& each : result.part().corpus) {
    if (is_passing(each.result) || annotation_count == max_annotations) continue;
    text += annotation(each.file, "corpus", to_text(each));
    ++annotation_count;
  }
  if (result.plan().expect_violation) return text;
  for (std::size_t i = 0; i < result.plan().cells.size(); ++i) {
    const SweepCell& cell = result.plan().cells[i];
    const std::optional<ExampleRun>& missed = result.totals().cells[i].first_missed_bound;
    if (!missed || annotation_count++ >= max_annotations) continue;
    text +=
        annotation(cell.file, "expect", missed->sentence + "\n" + run_command(cell, missed->seed));
  }
  for (const FailureKind& kind : result.totals().kinds) {
    const SweepCell& cell = result.plan().cells[static_cast<std::size_t>(kind.cell)];
    if (result.verdict_of(cell) == SweepResult::FileVerdict::as_expected) continue;
    if (annotation_count++ >= max_annotations) break;
    text += annotation(cell.file, kind.property + " after " + kind.fault_kinds,
                       kind.first.sentence + "\n" + failure_share_text(kind, result.sum()) + "\n" +
                           run_command(cell, kind.first.seed));
  }
  return text;
}

bool on_github() {
  const char* value = std::getenv("GITHUB_ACTIONS");
  return value != nullptr && std::string_view(value) == "true";
}

void add_step_summary(const std::string& markdown) {
  const char* path = std::getenv("GITHUB_STEP_SUMMARY");
  if (path == nullptr || *path == '\0') return;
  std::ofstream out(path, std::ios::binary | std::ios::app);
  out << markdown;
  out.close();
  if (!out) complain("ballast: " + std::string(path) + ": cannot write the summary of the step\n");
}

}  // namespace ballast
