// `ballast replay`: repeats a recorded run and compares the two.
#include <filesystem>

#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/command/present.h"
#include "sim/command/sources.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/output.h"
#include "sim/output/files/version.h"
#include "sim/replay/commands/commands.h"
#include "sim/replay/evidence.h"
#include "sim/replay/fix.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

std::string sentence(const Repro& expected, const RunOutcome& outcome, const Comparison& compared) {
  const std::string other = "another program than the one that was recorded";
  if (compared.same_fingerprint) {
    return "reproduced, bit for bit (fingerprint " + to_hex(outcome.fingerprint) + ")" +
           (compared.same_program ? "" : ", by " + other);
  }
  std::string why = "; first divergence between event " + with_commas(compared.diverged_after) +
                    " and " + with_commas(compared.diverged_before);
  if (expected.schema != Fingerprint::schema || expected.tool != tool_version()) {
    why +=
        " (it was written by " + expected.tool + ", this is " + std::string(tool_version()) + ")";
  }
  if (compared.same_violation && expected.verdict == Verdict::violated) {
    return "same violation, different trace" + (compared.same_program ? "" : ", by " + other) + why;
  }
  return (compared.same_program ? "not reproduced" : other) + why;
}

std::string sentence(const Altered& altered) {
  return altered.file + " is not what this run writes: line " + with_commas(altered.line) +
         " differs";
}

std::string as_json(const Repro& expected, const RunOutcome& outcome, const Comparison& compared,
                    const std::vector<Altered>& altered) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("reproduced", compared.same_fingerprint);
  w.member("same_violation", compared.same_violation);
  if (!compared.same_program) w.member("same_program", false);
  w.member("expected", std::string_view(to_hex(expected.fingerprint)));
  w.member("fingerprint", std::string_view(to_hex(outcome.fingerprint)));
  w.member("verdict", name_of(outcome.verdict));
  if (!compared.same_fingerprint) {
    w.member("diverged_after", compared.diverged_after);
    w.member("diverged_before", compared.diverged_before);
  }
  w.key("altered").begin_array();
  for (const Altered& each : altered) {
    w.begin_object().member("file", std::string_view(each.file)).member("line", each.line);
    w.end_object();
  }
  w.end_array();
  w.end_object();
  return text + "\n";
}

// Returns the name of the new file.
std::string keep_fixed(const Repro& failure, const std::string& corpus,
                       const std::vector<std::string>& inputs) {
  // Different bugs can have one failure id, but their runs have different fingerprints.
  const std::string name = folder_name(failure.property) + "-" +
                           to_hex(failure.fingerprint).substr(0, 12) + ".repro.json";
  const std::string file = (std::filesystem::path(corpus) / name).string();
  write_files({{file, fixed_repro_json(failure), std::string(repro_begins), false}}, inputs);
  return file;
}

std::string fix_text(const FixTrial& trial, const Repro& failure, const std::string& file,
                     const Arguments& arguments, const Painter& paint) {
  const std::string property = visible(failure.property);
  std::string text;
  if (trial.result == CorpusResult::held) {
    text = paint(Color::green, "FIXED") + "  " + property +
           " holds in the recorded run, and is not violated with " +
           counted(trial.other_seeds, "other seed") + "\n";
    if (!failure.sentence.empty()) text += wrap("  was          ", visible(failure.sentence), 15);
    if (const std::string why = why_stale(trial.outcome); !why.empty())
      text += labelled("stale", why);
    text += labelled("next", "sweep again: other timeouts alone can hide a bug from these faults");
  } else if (trial.result == CorpusResult::inconclusive) {
    text = paint(Color::yellow, "INCONCLUSIVE") + "  the run does not show that " + property +
           " holds\n";
    for (const std::string& reason : trial.outcome.reasons) text += wrapped(reason);
  } else {
    const Violation& first = trial.outcome.violations.front();
    const std::string seed = std::to_string(trial.scenario.seed);
    text = paint(Color::red, "NOT FIXED") + "  " + first.property + " is violated" +
           (first.property == failure.property ? "" : " instead of " + property) +
           (trial.other_seeds == 0 ? "" : " with seed " + seed + "; the recorded seed passes") +
           "\n" + wrapped(Names(trial.scenario).brief(first.sentence) + ".");
    if (!trial.continued) {
      text += labelled("explain", own_command("shrink") +
                                      shell_quoted(trial.is_exact ? file : file + "@" + seed) +
                                      consent_arguments(arguments));
    }
  }
  if (trial.continued) {
    text += wrap("  note         ",
                 "the recorded run ended too soon to decide, so it went on without its faults", 15);
  }
  return text;
}

// `replay --fixed`. The directory of a failure may also hold its shrunk form, which comes first.
ExitCode confirm_fix(const Repro& given, const std::string& path, const Arguments& arguments) {
  if (given.property.empty()) throw UsageError{"--fixed needs a run that was violated"};
  std::vector<Repro> records{failing_schedule(given)};
  std::vector<std::string> files{path};
  const std::string shrunk = (std::filesystem::path(path) / "shrunk.repro.json").string();
  if (std::error_code ignored; std::filesystem::exists(shrunk, ignored)) {
    const NamedRun smaller = find_run(shrunk, arguments);
    if (smaller.repro) {
      records.insert(records.begin(), failing_schedule(*smaller.repro));
      files.insert(files.begin(), shrunk);
    }
  }
  set_replay_command(arguments.command_line().c_str());
  const FixTrial trial = try_fix(records);
  set_replay_command(nullptr);
  const Repro& failure = records[trial.record];
  const bool fixed = trial.result == CorpusResult::held;
  const std::string corpus = arguments.text("--keep");
  const std::string kept = fixed && !corpus.empty() ? keep_fixed(failure, corpus, files) : "";
  std::string text;
  if (format_of(arguments) == Format::json) {
    JsonWriter w(text, JsonWriter::Style::indented);
    w.begin_object().member("fixed", fixed).member("property", failure.property);
    w.member("verdict", name_of(fixed ? Verdict::held : trial.outcome.verdict));
    w.member("seed", trial.scenario.seed).member("other_seeds", trial.other_seeds);
    w.member("continued", trial.continued);
    if (!kept.empty()) w.member("kept", utf8(kept));
    w.end_object();
    text += "\n";
  } else {
    text = fix_text(trial, failure, files[trial.record], arguments, painter_of(arguments));
    if (!kept.empty()) {
      text += labelled("kept", visible(kept));
      text += labelled("", corpus == usual_corpus
                               ? "every sweep from this directory now replays it first"
                               : "a sweep with --corpus " + shell_quoted(corpus) + " replays it");
    }
  }
  if (!print(text)) return ExitCode::io_error;
  return fixed ? ExitCode::held : exit_code(trial.outcome.verdict);
}

ExitCode execute_replay(const Arguments& arguments) {
  const std::string path = arguments.text("PATH");
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  if (arguments.has("--keep") && !arguments.has("--fixed")) {
    throw UsageError{"--keep goes with --fixed, as in --fixed --keep tests/corpus"};
  }
  const Sources sources = find_sources(path);
  if (!sources.error.empty()) {
    complain("ballast replay: " + sources.error + "\n");
    return ExitCode::no_input;
  }
  Problems problems;
  const std::optional<Repro> repro = read_sources(sources, problems, arguments.text("--program"));
  if (!repro) {
    complain(problems.to_text());
    return ExitCode::invalid_scenario;
  }
  if (arguments.has("--fixed")) return confirm_fix(*repro, path, arguments);
  set_replay_command(arguments.command_line().c_str());
  StoryBuilder teller(repro->scenario);
  const bool violated = repro->verdict == Verdict::violated;
  const RunOutcome outcome = run(repro->scenario, {violated ? &teller : nullptr, true, nullptr});
  set_replay_command(nullptr);
  const Comparison compared = compare(*repro, outcome);
  // If the fingerprints differ, comparing the files adds nothing.
  std::error_code ignored;
  std::vector<Altered> altered;
  if (compared.same_fingerprint && compared.same_program && !arguments.has("--program") &&
      std::filesystem::is_directory(path, ignored)) {
    altered = find_altered(path);
  }
  std::string text;
  if (format == Format::json) {
    text = as_json(*repro, outcome, compared, altered);
  } else {
    text = sentence(*repro, outcome, compared) + "\n";
    text = paint(compared.same_fingerprint ? Color::green : Color::red,
                 text.substr(0, text.size() - 1)) +
           "\n";
    for (const Altered& each : altered) text += paint(Color::red, sentence(each)) + "\n";
    text += verdict_line(repro->scenario, outcome, paint) + "\n";
    if (violated && outcome.verdict == Verdict::violated) {
      for (const std::string& each : in_short(teller.tell(outcome))) text += wrapped(each);
    } else if (violated) {
      text += labelled("when fixed", fixed_command(path) + consent_arguments(arguments));
    }
  }
  if (!print(text)) return ExitCode::io_error;
  if (!compared.same_fingerprint && compared.same_program)
    complain(programs().why_not_deterministic(repro->scenario));
  return compared.same_fingerprint && altered.empty() ? ExitCode::held : ExitCode::diverged;
}

}  // namespace

CommandSpec replay_spec() {
  return {"replay",
          "Repeat a recorded run and compare it, bit for bit",
          "Examples:\n"
          "  ballast replay results/raft_leader_crash/seed-7\n"
          "  ballast replay repro.json\n"
          "  ballast replay repro.json --fixed --keep tests/corpus\n\n"
          "Exit code 4 if the run differs, or if its trace or its history was altered.\n"
          "With --fixed: 0 if the failure is gone, 1 if not, 2 if the run is inconclusive.",
          {{"PATH", "", "The directory of a run, or a repro.json", Occurs::once},
           {"--fixed", "", "Confirm that the present code no longer shows the failure"},
           {"--keep", "DIR", "With --fixed: add the run to this corpus, as a regression test"},
           program_option,
           allow_programs_option,
           json_option,
           color_option},
          execute_replay};
}

}  // namespace ballast
