#include "sim/replay/corpus.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"
#include "sim/base/errors.h"
#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/output/text/names.h"
#include "sim/replay/fix.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

bool is_canary(const Repro& repro) {
  return repro.scenario.expect && repro.scenario.expect->verdict == Verdict::violated;
}

CorpusCase replay(const Corpus::Entry& entry) {
  const std::string again = own_command("replay") + shell_quoted(entry.file);
  set_replay_command(again.c_str());
  const Scenario& scenario = entry.repro.scenario;
  const RunOutcome outcome =
      is_canary(entry.repro) ? run(scenario, demands_of(scenario)) : try_fix({entry.repro}).outcome;
  throw_if_cancelled();
  set_replay_command(nullptr);
  std::string sentence;
  if (!outcome.violations.empty()) {
    const Violation& first = outcome.violations.front();
    sentence = first.property + ": " + Names(entry.repro.scenario).of(first.sentence);
  } else if (!outcome.reasons.empty()) {
    sentence = outcome.reasons.front().message;
  }
  const CorpusResult result = judge_entry(entry.repro, outcome);
  if (const std::string stale = why_stale(outcome); result == CorpusResult::held && !stale.empty())
    return {entry.file, entry.repro.property, CorpusResult::stale, stale};
  return {entry.file, entry.repro.property, result, sentence};
}

void add_entry(const std::string& file, const std::string& text, const std::vector<Scenario>& swept,
               Corpus& corpus, InputError& mistakes) {
  Problems problems;
  if (std::optional<StoredDocument> entry = parse_stored(text, file, problems)) {
    for (Value& member : entry->value.children) {
      const std::string why = member.key == "scenario" ? programs().adopt(member, file, swept) : "";
      if (why.empty()) continue;
      const std::string owner = programs().scenario_file_of(member, entry->value, file);
      return corpus.skipped.push_back(
          owner.empty()
              ? CorpusCase{file,
                           {},
                           CorpusResult::orphaned,
                           why + ", and its own scenario or program is gone; give a scenario the "
                                 "entry's \"name\", or delete the entry"}
              : CorpusCase{file, {}, CorpusResult::skipped, "it belongs to " + visible(owner)});
    }
    std::optional<Repro> repro = read_repro(*entry, file, problems);
    if (repro) corpus.entries.push_back({file, std::move(*repro)});
  }
  mistakes.append(problems.to_error());
}

}  // namespace

Corpus load_corpus(const std::string& directory, const std::vector<Scenario>& swept) {
  namespace fs = std::filesystem;
  Corpus corpus;
  std::vector<std::string> files;
  std::error_code error;
  for (auto each = fs::recursive_directory_iterator(directory, error);
       !error && each != fs::end(each); each.increment(error)) {
    const std::string name = each->path().filename().string();
    // A link is refused below, and so hides no entries.
    std::error_code ignored;
    const bool is_linked_folder = each->is_symlink(ignored) && each->is_directory(ignored);
    if (name.ends_with(".repro.json") || name == "repro.json" || is_linked_folder)
      files.push_back(each->path());
  }
  if (error)
    throw input_error(ErrorCode::cannot_read,
                      formatted("{}: {}", visible(directory), error.message()), ExitCode::no_input);
  InputError mistakes;
  std::stable_sort(files.begin(), files.end());
  for (const std::string& file : files) {
    const std::string link = link_error(file);
    const FileText text = link.empty() ? read_file(file, result_file_bytes)
                                       : FileText{FileStatus::unreadable, {}, link};
    if (text.status == FileStatus::complete) {
      add_entry(file, text.text, swept, corpus, mistakes);
    } else {
      mistakes.append(input_error(text.error_code(), text.why, ExitCode::no_input));
    }
  }
  if (!mistakes.text.empty()) throw mistakes;
  return corpus;
}

std::string to_text(const CorpusCase& each) {
  switch (each.result) {
    case CorpusResult::held:
      return "a fixed failure of " + each.property + ", which holds";
    case CorpusResult::regression:
      return formatted("a fixed failure of {} is back: {}", each.property, each.sentence);
    case CorpusResult::inconclusive:
      return formatted("a fixed failure of {} is now inconclusive: {}", each.property,
                       each.sentence);
    case CorpusResult::reproduced:
      return "a canary of " + each.property + ", reproduced bit for bit";
    case CorpusResult::same_violation:
      return "a canary of " + each.property + ", violated again in a different run";
    case CorpusResult::skipped:
      return "skipped: " + each.sentence;
    case CorpusResult::orphaned:
      return "not played: " + each.sentence;
    case CorpusResult::stale:
      return "stale: " + each.sentence;
    case CorpusResult::missed:
      return formatted("a canary of {} no longer violates it{}", each.property,
                       each.sentence.empty() ? std::string(": it holds") : ": " + each.sentence);
  }
  return {};
}

Claim CorpusCase::claim() const {
  ClaimState state = ClaimState::met;
  if (tests_nothing()) state = ClaimState::idle;
  if (result == CorpusResult::regression) state = ClaimState::broken;
  if (result == CorpusResult::inconclusive || result == CorpusResult::missed ||
      result == CorpusResult::orphaned)
    state = ClaimState::undecided;
  return {ClaimKind::kept_failure, file, state, Note("kept_failure", to_text(*this))};
}

std::string CorpusCase::command() const {
  const std::string again = own_command("replay") + shell_quoted(file);
  if (result == CorpusResult::missed) return again;
  return again + " --fixed" + (servers.empty() ? "" : " --servers " + shell_quoted(servers));
}

std::string why_stale(const RunOutcome& outcome) {
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired) continue;
    return "the fault " + in_quotes(name_of(each.fault.action)) + " at " +
           to_brief_text(each.fault.at) + " no longer fires";
  }
  return {};
}

CorpusResult judge_entry(const Repro& repro, const RunOutcome& outcome) {
  if (is_canary(repro)) {
    const Comparison compared = compare(repro, outcome);
    if (!compared.same_violation) return CorpusResult::missed;
    return compared.same_fingerprint ? CorpusResult::reproduced : CorpusResult::same_violation;
  }
  switch (outcome.verdict) {
    case Verdict::held:
      return CorpusResult::held;
    case Verdict::violated:
      return CorpusResult::regression;
    case Verdict::inconclusive:
      break;
  }
  // A shrunk failure may end too soon to show other work than that of its own check.
  const bool tested =
      std::any_of(outcome.checks.begin(), outcome.checks.end(), [&](const CheckTally& check) {
        return check.property == repro.property && check.decided > 0;
      });
  return outcome.is_starved() && tested ? CorpusResult::held : CorpusResult::inconclusive;
}

std::vector<CorpusCase> replay_corpus(const Corpus& corpus) {
  std::vector<CorpusCase> cases = corpus.skipped;
  try {
    for (const Corpus::Entry& entry : corpus.entries) cases.push_back(replay(entry));
  } catch (const Cancelled&) {
    set_replay_command(nullptr);
  }
  return cases;
}

}  // namespace ballast
