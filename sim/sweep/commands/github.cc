// Annotations and the step summary for a sweep that runs in GitHub Actions.
#include <cstdlib>
#include <fstream>
#include <set>

#include "sim/base/text.h"
#include "sim/command/terminal.h"
#include "sim/sweep/commands/sweep_output.h"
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

bool print_github_annotations(const SweepResult& result) {
  const char* on_github = std::getenv("GITHUB_ACTIONS");
  if (on_github == nullptr || std::string_view(on_github) != "true") return true;
  std::string text;
  std::size_t annotation_count = 0;
  std::set<std::string> files_with_new_violations;
  for (const CellClaim& each : result.claims()) {
    if (each.passes() || is_left_by_violations(each, result)) continue;
    const std::string file = each.cell ? result.plan().cells[*each.cell].file
                             : each.kind == ClaimKind::kept_failure ? each.name
                                                                    : "sweep";
    // The violations of the counted runs follow below, with an annotation for each kind.
    if (is_counted_violation(each)) {
      files_with_new_violations.insert(file);
    } else if (annotation_count++ < max_annotations) {
      text += annotation(file, each.kind == ClaimKind::kept_failure ? "corpus" : each.title(),
                         joined({each.why->message, each.command}, "\n"));
    }
  }
  for (const FailureKind& kind : result.totals().kinds) {
    const CellSpec& cell = result.plan().cells[kind.cell];
    if (!files_with_new_violations.contains(cell.file)) continue;
    if (annotation_count++ >= max_annotations) break;
    text += annotation(cell.file, kind.property + " after " + kind.fault_kinds,
                       kind.first.sentence + "\n" + failure_share_text(kind, result) + "\n" +
                           (kind.shrunk_schedule.empty() ? "" : "Before shrinking:\n") +
                           run_command(cell, kind.first.seed, kind.first.variant));
  }
  return print_commands(text);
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
