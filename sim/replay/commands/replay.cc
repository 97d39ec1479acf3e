// `ballast replay`: repeats a recorded run and compares the two.
#include <algorithm>
#include <filesystem>

#include "sim/base/assert.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/present.h"
#include "sim/command/sources.h"
#include "sim/output/files/output.h"
#include "sim/output/files/version.h"
#include "sim/replay/commands/commands.h"
#include "sim/replay/commands/until.h"
#include "sim/replay/evidence.h"
#include "sim/replay/fix.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/read_file.h"

namespace ballast {
namespace {

std::string sentence(const Repro& expected, const RunOutcome& outcome, const Comparison& compared) {
  const std::string other = "another program than the one that was recorded";
  if (compared.same_fingerprint) {
    // Within a version, only a kept failure has another verdict than its run.
    const bool is_judged_anew =
        expected.verdict != outcome.verdict && expected.tool != tool_version();
    return formatted("reproduced, bit for bit (fingerprint {}){}{}", to_hex(outcome.fingerprint),
                     compared.same_program ? "" : ", by " + other,
                     is_judged_anew ? formatted(", but {} has stored the verdict {}",
                                                visible(expected.tool), name_of(expected.verdict))
                                    : "");
  }
  std::string why =
      formatted("; first divergence between event {} and {}", with_commas(compared.diverged_after),
                with_commas(compared.diverged_before));
  if (expected.schema != Fingerprint::schema || expected.tool != tool_version()) {
    why += formatted(" (it was written by {}, this is {})", expected.tool, tool_version());
  }
  if (!expected.replacements.empty()) {
    return "another run than the recorded one, because a setting has no exact successor" +
           std::string(compared.same_violation ? ", with the same verdict" : "") + why;
  }
  if (compared.same_violation && expected.verdict == Verdict::violated) {
    return "same violation, different trace" + (compared.same_program ? "" : ", by " + other) + why;
  }
  return (compared.same_program ? "not reproduced" : other) + why;
}

std::string first_files(std::vector<std::string> names) {
  constexpr std::size_t max_shown = 8;
  if (const std::size_t count = names.size(); count > max_shown) {
    names.resize(max_shown);
    names.push_back(formatted("and {} more", count - max_shown));
  }
  return visible(utf8(joined(names)));
}

void add_notes_on_files(const Repro& expected, const RunOutcome& outcome,
                        const Comparison& compared, Result& result) {
  if (!compared.changed_files.empty()) {
    result.notes.push_back({"program_files_changed",
                            "changed since the recording: " + first_files(compared.changed_files)});
    return;
  }
  const std::vector<std::string> unread =
      unread_program_files(expected.program_files, outcome.programs.files);
  if (compared.same_fingerprint || unread.empty()) return;
  result.notes.push_back(
      {"program_files_unread",
       "only the recorded run has read these files, so they may be gone: " + first_files(unread)});
}

std::string sentence(const Altered& altered) {
  return formatted("{} is not what this run writes: line {} differs", altered.file,
                   with_commas(altered.line));
}

ResultRow comparison_row(const Repro& expected, const RunOutcome& outcome,
                         const Comparison& compared, const std::vector<Altered>& altered) {
  std::vector<ResultRow> files;
  for (const Altered& each : altered) files.push_back({{"file", each.file}, {"line", each.line}});
  ResultRow row{
      {"reproduced", compared.same_fingerprint},  {"same_violation", compared.same_violation},
      {"expected", to_hex(expected.fingerprint)}, {"fingerprint", to_hex(outcome.fingerprint)},
      {"verdict", name_of(outcome.verdict)},      {"altered", list_cell(files)}};
  if (!compared.same_program) row.emplace_back("same_program", false);
  if (!compared.changed_files.empty()) {
    std::vector<ResultRow> changed;
    for (const std::string& path : compared.changed_files)
      changed.push_back({{"file", utf8(path)}});
    row.emplace_back("changed", list_cell(changed));
  }
  if (!compared.same_fingerprint)
    row.insert(row.end(), {{"diverged_after", compared.diverged_after},
                           {"diverged_before", compared.diverged_before}});
  return row;
}

// Returns the name of the new file.
std::string keep_fixed(const Repro& failure, const RunOutcome& present, const std::string& corpus,
                       const std::vector<std::string>& inputs) {
  // Different bugs can have one failure id, but their runs have different fingerprints.
  const std::string name = formatted("{}-{}.repro.json", folder_name(failure.property),
                                     to_hex(failure.fingerprint).substr(0, 12));
  const std::string file = (std::filesystem::path(corpus) / name).string();
  write_files({{file, fixed_repro_json(failure, present), std::string(repro_begins), false}},
              inputs);
  return file;
}

// A fix is judged as a sweep judges the entry that it would keep.
Claim claim_of_fix(const FixTrial& trial, const std::string& file) {
  return CorpusCase{file, {}, trial.result, {}}.claim();
}

Result fix_result(const FixTrial& trial, const Repro& failure, const std::string& file,
                  const Arguments& arguments) {
  const std::string property = visible(failure.property);
  const bool fixed = trial.result == CorpusResult::held;
  const Verdict verdict = verdict_of(claim_of_fix(trial, file));
  const std::uint64_t seed = trial.scenario.seed;
  Result result{.title = failure.scenario.name,
                .verdict = verdict,
                .notes = failure.replacements,
                .data = {{"fixed", fixed},
                         {"property", failure.property},
                         {"verdict", name_of(verdict)},
                         {"seed", seed},
                         {"other_seeds", trial.other_seeds},
                         {"total_runs", trial.runs},
                         {"continued", trial.continued}}};
  if (trial.is_interrupted && trial.result != CorpusResult::regression) {
    result.headline = formatted("INTERRUPTED  after {}", counted(trial.runs, "run"));
  } else if (fixed) {
    result.headline =
        formatted("FIXED  {} holds in the recorded run, and is not violated with {} ({} in all)",
                  property, counted(trial.other_seeds, "other seed"), counted(trial.runs, "run"));
    if (!failure.sentence.empty())
      result.explanation = {{"", "The failure was: " + visible(failure.sentence)}};
    result.next = {{"stale", why_stale(trial.outcome)},
                   {"next", "sweep again: other timeouts alone can hide a bug from these faults"}};
  } else if (trial.result == CorpusResult::inconclusive) {
    result.headline = formatted("INCONCLUSIVE  the run does not show that {} holds", property);
    for (const Note& reason : trial.outcome.reasons)
      result.explanation.push_back({"", reason.message});
  } else {
    const Violation& first = trial.outcome.violations.front();
    result.headline = formatted(
        "NOT FIXED  {} is violated{}{}", first.property,
        first.property == failure.property ? "" : " instead of " + property,
        trial.other_seeds == 0 ? "" : formatted(" with seed {}; the recorded seed passes", seed));
    result.explanation = {{"", Names(trial.scenario).brief(first.sentence) + "."}};
    if (!failure.code.empty() && failure.code != first.code) {
      result.explanation.push_back(
          {"", "This may be a second bug, because the recorded failure was of another kind. " +
                   visible(failure.sentence)});
    }
    const std::string again = shell_quoted(trial.is_exact ? file : formatted("{}@{}", file, seed));
    if (!trial.continued && !arguments.has("--servers"))
      result.next = {{"explain", own_command("shrink") + again + consent_arguments(arguments)}};
    if (failure.scenario.any_has(Ability::configuration_files) && !arguments.has("--servers"))
      result.next.push_back(
          {"note",
           "this ran the recorded configuration; --servers SCENARIO runs your present one"});
  }
  if (trial.continued)
    result.notes.push_back(
        {"run_continued",
         "the recorded run ended too soon to decide, so it went on without its faults"});
  return result;
}

// Replaces the recorded servers by those of a scenario's file.
void take_servers(Scenario& recorded, const Scenario& given) {
  Problems problems;
  Value old = *parse_json(resolved_json(recorded), "", problems);
  Value present = *parse_json(resolved_json(given), "", problems);
  std::vector<Value*> servers = groups_in(present);
  std::erase_if(servers, [](const Value* group) { return group->find("server") == nullptr; });
  for (Value* group : groups_in(old)) {
    if (group->find("server") == nullptr) continue;
    const Value* same = present.find("nodes")->find(group->key);
    // The only group may have been renamed.
    if (same == nullptr && recorded.groups.size() == 1 && servers.size() == 1)
      same = servers.front();
    if (same == nullptr || same->find("server") == nullptr)
      throw UsageError{ErrorCode::unknown_name,
                       "--servers has no server in a group " + in_quotes(group->key)};
    take_server(*group, *same);
  }
  std::optional<Scenario> changed = read_recorded(old, "", problems, {});
  if (!changed) throw problems.to_error();
  recorded = std::move(*changed);
}

// The runs of one failure, with the path of each.
struct FailureRuns {
  std::vector<Repro> records;
  std::vector<std::string> files;
};

// The folder of a failure may hold shrunk runs and the run that was found, some of them in its
// folder `original`. Naming either folder, or a shrunk run, means all of them, and the run that was
// found comes last. Naming the file of that run means it alone.
FailureRuns runs_of_failure(const Repro& given, const std::string& path,
                            const Arguments& arguments) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const fs::path name = fs::path(path).filename();
  const bool is_folder = fs::is_directory(path, ignored);
  // The folder's name is the last part of the path even if the user has ended that with a slash.
  fs::path folder = (is_folder ? fs::path(path) / "" : fs::path(path)).parent_path();
  const bool is_shrunk = name == "shrunk.repro.json" ||
                         (name == "repro.json" && fs::exists(folder / original_folder, ignored));
  if (!is_folder && !is_shrunk) return {{failing_schedule(given)}, {path}};
  if (fs::canonical(folder / ".", ignored).filename() == original_folder)
    folder = (folder / "..").lexically_normal();
  const fs::path original = folder / original_folder;
  FailureRuns runs;
  const auto add = [&](const Repro& run, const fs::path& file) {
    if (std::ranges::count(runs.records, run.fingerprint, &Repro::fingerprint) > 0) return;
    runs.records.push_back(failing_schedule(run));
    runs.files.push_back(file);
  };
  for (const fs::path& file : {folder / "shrunk.repro.json", original / "shrunk.repro.json",
                               folder / "repro.json", original / "repro.json"}) {
    if (!fs::exists(file, ignored)) continue;
    for (const fs::path& each : {original, file}) {
      if (const std::string link = link_error(each); !link.empty())
        throw input_error(ErrorCode::cannot_read, link, ExitCode::no_input, "ballast replay");
    }
    const std::optional<Repro> other = find_run(file, arguments).repro;
    if (other && other->property == given.property) add(*other, file);
  }
  add(given, path);
  return runs;
}

// Shrinking cannot know all that correct code relies on, such as the requests of a random workload.
// If only a shrunk run is still violated, the user has to decide whether it is a fair one.
void note_that_original_holds(const std::string& original, const Arguments& arguments,
                              Result& result) {
  result.notes.push_back(
      {"only_shrunk_run_violated",
       "the run that was found now holds, and only its shrunk run is violated. Either the fix is "
       "incomplete, or shrinking has removed something that your code may rely on"});
  const std::string corpus = arguments.text("--keep");
  std::string command = fixed_command(original, corpus.empty() ? usual_corpus : corpus);
  if (arguments.has("--servers"))
    command += " --servers " + shell_quoted(arguments.text("--servers"));
  command += consent_arguments(arguments);
  result.data.emplace_back("confirm_original", command);
  result.next.push_back({"if unfair", command});
}

// `replay --fixed`.
ExitCode confirm_fix(const Repro& given, const std::string& path, const Arguments& arguments) {
  if (given.property.empty())
    throw UsageError{ErrorCode::conflict, "--fixed needs a run that was violated"};
  auto [records, files] = runs_of_failure(given, path, arguments);
  if (arguments.has("--servers")) {
    if (!given.scenario.any_has(Ability::configuration_files))
      throw UsageError{ErrorCode::conflict, "--servers needs a run of real servers"};
    ScenarioOptions options;
    options.file = arguments.text("--servers");
    const Scenario present = require_scenario(options);
    for (Repro& each : records) take_servers(each.scenario, present);
  }
  set_replay_command(arguments.command_line().c_str());
  RunCounter counter("trying the fix");
  catch_interrupts();
  FixTrial trial = try_fix(records, [&](std::uint64_t percent) {
    counter.count(formatted("{} % of its budget", percent));
  });
  counter.erase();
  set_replay_command(nullptr);
  const Repro& failure = records[trial.record];
  if (trial.result == CorpusResult::held && !failure.replacements.empty()) {
    trial.result = CorpusResult::inconclusive;
    trial.outcome.reasons = {{"another_run",
                              "this version cannot repeat the recorded run, and another run may "
                              "miss the bug; sweep the scenario"}};
  }
  Result result = fix_result(trial, failure, files[trial.record], arguments);
  result.data.emplace_back("runs", std::uint64_t{records.size()});
  for (std::size_t i = 0; i < files.size() && trial.result == CorpusResult::held; ++i) {
    if (std::ranges::contains(trial.unfair_records, i)) {
      result.notes.push_back(
          {"shrunk_run_lacks_precondition",
           visible(files[i]) + " is still violated, but not with the requests and faults that the "
                               "scenario has written, so it makes no test"});
    } else if (!trial.holds(i)) {
      result.notes.push_back(
          {"run_inconclusive", visible(files[i]) + " is not violated, but inconclusive, so it does "
                                                   "not confirm the fix and makes no test"});
    }
  }
  if (trial.result == CorpusResult::regression && trial.holds(files.size() - 1))
    note_that_original_holds(files.back(), arguments, result);
  const std::string corpus = arguments.text("--keep");
  const bool is_confirmed_so_far = trial.is_interrupted && !trial.held_records.empty() &&
                                   trial.result != CorpusResult::regression &&
                                   failure.replacements.empty();
  if ((trial.result == CorpusResult::held || is_confirmed_so_far) && !corpus.empty()) {
    for (const auto& [index, present] : trial.held_records) {
      const std::string kept = keep_fixed(records[index], present, corpus, files);
      if (index == trial.record) result.data.emplace_back("kept", kept);
      result.next.push_back({"kept", visible(kept)});
    }
    result.next.push_back(
        {"",
         corpus == usual_corpus
             ? "every sweep from this directory now replays what is kept first"
             : formatted("a sweep with --corpus {} replays what is kept", shell_quoted(corpus))});
  } else if (!corpus.empty()) {
    result.next.push_back({"kept", "nothing: only a fixed failure becomes a test"});
  }
  return show_result(
      result, arguments,
      trial.is_interrupted ? ExitCode::interrupted : exit_code_of(claim_of_fix(trial, path)));
}

// `teller` has watched the run, or is null.
ExitCode show_comparison(const Repro& repro, const RunOutcome& outcome, const std::string& path,
                         const Arguments& arguments, const StoryBuilder* teller) {
  const Painter paint = painter_of(arguments);
  const Comparison compared = compare(repro, outcome);
  std::error_code ignored;
  std::vector<Altered> altered;
  Result result{.title = repro.scenario.name};
  // If the fingerprints differ, comparing the files adds nothing. It also takes further passes.
  if (compared.same_fingerprint && compared.same_program && !arguments.has("--program") &&
      !arguments.has("--gdb") && std::filesystem::is_directory(path, ignored)) {
    altered = find_altered(path);
    if (std::erase_if(altered, [](const Altered& each) { return each.line == 0; }) > 0)
      result.notes.push_back(
          {"old_trace_format", "trace.jsonl has an older format, so it was not compared"});
  }
  if (!compared.same_fingerprint) result.notes = repro.replacements;
  add_notes_on_files(repro, outcome, compared, result);
  result.data = comparison_row(repro, outcome, compared, altered);
  // The text has this sentence in its listing, because only a verdict gives a headline a color.
  const std::string headline = sentence(repro, outcome, compared);
  result.data.emplace_back("headline", headline);
  result.listing = paint(compared.same_fingerprint ? Color::green : Color::red, headline) + "\n";
  for (const Altered& each : altered) result.listing += paint(Color::red, sentence(each)) + "\n";
  result.listing += verdict_line(repro.scenario, outcome, paint);
  if (teller != nullptr && outcome.verdict == Verdict::violated) {
    for (const std::string& each : in_short(teller->tell(outcome)))
      result.explanation.push_back({"", each});
  } else if (teller != nullptr) {
    result.next.push_back({"when fixed", fixed_command(path) + consent_arguments(arguments)});
  }
  if (show_result(result, arguments) != ExitCode::held) return ExitCode::io_error;
  if (!compared.same_fingerprint && compared.same_program && !arguments.has("--gdb"))
    complain(programs().why_not_deterministic(repro.scenario));
  return compared.same_fingerprint && altered.empty() ? ExitCode::held : ExitCode::diverged;
}

ExitCode execute_replay(const Arguments& arguments) {
  const bool stops = asks_for_stop(arguments);
  const bool needs_failure = arguments.has("--fixed") || (stops && stops_at_violation(arguments));
  const std::string path = follow_to_earlier(arguments.text("PATH"), needs_failure);
  painter_of(arguments);  // This refuses a wrong --color before the run.
  if (arguments.has("--keep") && !arguments.has("--fixed")) {
    throw UsageError{ErrorCode::missing_argument,
                     "--keep goes with --fixed, as in --fixed --keep tests/corpus"};
  }
  if (arguments.has("--servers") && !arguments.has("--fixed"))
    throw UsageError{ErrorCode::missing_argument, "--servers goes with --fixed"};
  const Sources sources = find_sources(path);
  if (!sources.error.empty()) {
    throw input_error(ErrorCode::cannot_read, sources.error, ExitCode::no_input, "ballast replay");
  }
  std::optional<Debugger> debugger;
  if (arguments.has("--gdb")) debugger.emplace();
  Problems problems;
  const std::optional<Repro> repro =
      read_sources(sources, problems, {arguments.text("--program"), /*tries_servers=*/!stops});
  if (!repro) throw problems.to_error();
  if (arguments.has("--fixed")) return confirm_fix(*repro, path, arguments);
  set_replay_command(arguments.command_line().c_str());
  if (stops) {
    const auto [code, outcome] =
        replay_until(*repro, path, arguments, debugger ? &*debugger : nullptr);
    set_replay_command(nullptr);
    return outcome ? show_comparison(*repro, *outcome, path, arguments, nullptr) : code;
  }
  StoryBuilder builder(repro->scenario);
  StoryBuilder* const teller = repro->verdict == Verdict::violated ? &builder : nullptr;
  const RunOutcome outcome =
      run(repro->scenario, demands_of(repro->scenario), {.recorder = teller});
  set_replay_command(nullptr);
  return show_comparison(*repro, outcome, path, arguments, teller);
}

}  // namespace

CommandSpec replay_spec() {
  return {
      "replay",
      "Repeat a recorded run bit for bit, or stop it and look inside",
      "Examples:\n"
      "  ballast replay results/raft_leader_crash/seed-7\n"
      "  ballast replay repro.json\n"
      "  ballast replay repro.json --until 1.5s --node n2\n"
      "  ballast replay repro.json --until violation --gdb\n"
      "  ballast replay repro.json --fixed --keep tests/corpus\n\n"
      "Exit code 4 if the run differs, or if its trace or its history was altered.\n"
      "With --fixed: 0 if the failure is gone, 1 if not, 2 if the run is inconclusive.",
      {{"PATH", "", "The directory of a run, or a repro.json", Occurs::once},
       {"--until", "WHEN", "Stop after a time (1.5s), or before an event (1204) or the violation"},
       {"--node", "NODE", "There, show this node's state, timers, connections and unsynced data"},
       {"--files", "DIR", "There, copy the nodes' files, both live and as far as they are synced"},
       {"--stacks", "", "There, show where each thread of the programs and servers waits"},
       {"--gdb", "", "There, hand over to gdb; afterwards the run goes on"},
       {"--fixed", "", "Confirm that the present code no longer shows the failure"},
       {"--keep", "DIR", "With --fixed: add the run to this corpus, as a regression test"},
       {"--servers", "SCENARIO", "With --fixed: run the real servers as this file configures them"},
       program_option,
       allow_programs_option,
       json_option,
       color_option},
      execute_replay};
}

}  // namespace ballast
