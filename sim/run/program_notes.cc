#include "sim/run/program_notes.h"

#include <algorithm>

#include "sim/base/text.h"
#include "sim/protocol/host/effects.h"
#include "sim/protocol/host/program_report.h"
#include "sim/scenario/event_names.h"

namespace ballast {

ProgramRemarks program_remarks(const RunView& run) {
  const Scenario& scenario = run.scenario;
  ProgramRemarks remarks;
  for (const Blob name : run.world.pools().user_events.names()) {
    if (auto warning = lookalike_event_warning(scenario, name.bytes()))
      remarks.warnings.push_back(std::move(*warning));
  }
  for (const std::string& entry : scenario.known_failures)
    remarks.tallies.add(KnownFailureTally{entry});
  if (run.simulation.driver) run.simulation.driver->add_to(remarks.tallies);
  std::set<std::string> files;
  const auto report_nodes = [&](std::uint32_t first, std::uint32_t count, const std::string& path) {
    ProgramReport report;
    for (NodeId node{first}; node.value < first + count; ++node.value) {
      run.world.process(node).add_to(report);
      for (FileLoss& loss : std::exchange(report.file_losses, {})) {
        loss.node = node;
        remarks.file_losses.push_back(std::move(loss));
      }
    }
    for (const Note& warning : report.warnings) {
      remarks.warnings.push_back(warning.labelled(path));
      remarks.warnings.back().setting = path;
    }
    for (const auto& [words, is_used] : report.is_used) {
      if (!is_used) remarks.unused.push_back(words + " of " + path);
    }
    if (remarks.unfinished_line.empty()) remarks.unfinished_line = report.unfinished_line;
    files.merge(report.read_files);
    files.merge(report.executed);
    remarks.tallies.add(report.tallies);
  };
  std::uint32_t first = 1;
  for (const NodeGroup& group : scenario.groups) {
    if (group.program) report_nodes(first, group.count, "nodes." + group.name);
    first += group.count;
  }
  // The clients of a real server may run a program too.
  if (scenario.dialect() != nullptr)
    report_nodes(first, scenario.client_count(), "workload.clients");
  remarks.files.assign(files.begin(), files.end());
  return remarks;
}

void ProgramLogReader::see(const Occurrence& line, const World& /*world*/) {
  // Every line may differ from the others, so these limits bound the notes and the memory.
  constexpr std::size_t max_warnings = 3;
  constexpr std::size_t max_distinct_errors = 100;
  const std::string text(line.sentence);
  if (text.starts_with(host_warning_prefix)) {
    if (host_warnings_.size() < max_warnings)
      host_warnings_.insert(Note("host_warning", text.substr(host_warning_prefix.size())));
  } else if (run_.observer.group_of(line.node) == run_.scenario.groups.size() &&
             (client_error_counts_.size() < max_distinct_errors ||
              client_error_counts_.contains(text))) {
    ++client_error_counts_[text];
  }
}

ProgramRemarks ProgramLogReader::remarks() const {
  ProgramRemarks all = program_remarks(run_);
  all.warnings.insert(all.warnings.begin(), host_warnings_.begin(), host_warnings_.end());
  return all;
}

Report ProgramLogReader::report(const ProgramRemarks& remarks) const {
  Report report;
  report.notes = program_notes(remarks.warnings, remarks.unused);
  if (!client_error_counts_.empty()) {
    const auto top = std::ranges::max_element(client_error_counts_, {},
                                              [](const auto& each) { return each.second; });
    report.notes.insert(report.notes.begin(),
                        {"frequent_client_error", "the most common error: " + top->first});
  }
  if (!remarks.unfinished_line.empty()) {
    report.claims.push_back(
        {ClaimKind::check, std::string(assertion_property), ClaimState::undecided,
         Note("unfinished_line",
              "a program has never ended a line, which may hold a failed assertion or be one that "
              "never_logs forbids: " +
                  remarks.unfinished_line)});
  }
  if (remarks.tallies.assertions.empty()) return report;
  CheckTally& tally = report.checks.emplace_back(CheckTally{std::string(assertion_property)});
  for (const AssertionTally& each : remarks.tallies.assertions)
    tally.decided += each.passes + each.failures;
  return report;
}

std::vector<Note> program_notes(std::vector<Note> warnings,
                                const std::vector<std::string>& unused) {
  // Further warnings are only counted, so that they do not bury the verdict.
  constexpr std::size_t max_shown = 6;
  std::vector<Note> notes = std::move(warnings);
  if (const std::size_t count = notes.size(); count > max_shown) {
    notes.erase(notes.begin() + max_shown, notes.end());
    notes.push_back({"more_notes", "and " + counted(count - max_shown, "more such note")});
  }
  if (!unused.empty())
    notes.push_back({"unused_files_or_patterns", "unused: " + joined(unused, "; ")});
  return notes;
}

}  // namespace ballast
