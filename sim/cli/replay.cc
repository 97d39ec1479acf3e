// `ballast replay`: repeats a recorded run and compares the two.
#include <filesystem>

#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/present.h"
#include "sim/cli/sources.h"
#include "sim/report/files/evidence.h"
#include "sim/report/files/version.h"
#include "sim/report/record/program_log.h"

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

ExitCode execute_replay(const Arguments& arguments) {
  const std::string path = arguments.text("PATH");
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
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
    }
  }
  if (!print(text)) return ExitCode::io_error;
  if (!compared.same_fingerprint && compared.same_program)
    complain(why_not_deterministic(repro->scenario));
  return compared.same_fingerprint && altered.empty() ? ExitCode::held : ExitCode::diverged;
}

}  // namespace

CommandSpec replay_spec() {
  return {"replay",
          "Repeat a recorded run and compare it, bit for bit",
          "Examples:\n"
          "  ballast replay results/raft_leader_crash/seed-7\n"
          "  ballast replay repro.json\n\n"
          "Exit code 4 if the run differs, or if its trace or its history was altered.",
          {{"PATH", "", "The directory of a run, or a repro.json", Occurs::once},
           program_option,
           allow_programs_option,
           json_option,
           color_option},
          execute_replay};
}

}  // namespace ballast
