#include "sim/run/program_notes.h"

#include "sim/base/text.h"
#include "sim/protocol/host/program_report.h"

namespace ballast {

void report_programs(const Scenario& scenario, const World& world, RunOutcome& outcome) {
  std::uint32_t last = 0;
  for (const NodeGroup& group : scenario.groups) {
    NodeId node{last + 1};
    last += group.count;
    if (!group.program) continue;
    ProgramReport report;
    for (; node.value <= last; ++node.value) world.process(node).add_to(report);
    for (const std::string& warning : report.warnings)
      outcome.warnings.push_back("nodes." + group.name + ": " + warning);
    for (const auto& [words, is_used] : report.is_used) {
      if (!is_used) outcome.unused.push_back(words + " of nodes." + group.name);
    }
  }
  for (std::string& note : program_notes(outcome.warnings, outcome.unused))
    outcome.notes.push_back(std::move(note));
}

std::vector<std::string> program_notes(std::vector<std::string> warnings,
                                       const std::vector<std::string>& unused) {
  // Further warnings are only counted, so that they do not bury the verdict.
  constexpr std::size_t max_shown = 6;
  std::vector<std::string> notes = std::move(warnings);
  if (const std::size_t count = notes.size(); count > max_shown) {
    notes.resize(max_shown);
    notes.push_back("and " + counted(count - max_shown, "more such note"));
  }
  if (!unused.empty()) notes.push_back("unused: " + joined(unused, "; "));
  return notes;
}

}  // namespace ballast
