// `ballast validate` and `ballast fingerprints`: one line for each scenario file, and its notes.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/explore/invocation.h"
#include "sim/run/elections.h"
#include "sim/run/run.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// Collects the algorithms' summaries of their configuration, one line per group.
std::string summaries_of(const Scenario& scenario) {
  std::string text;
  std::uint32_t first = 1;
  for (const NodeGroup& group : scenario.groups) {
    const std::string summary =
        group.algorithm->options(group.config).summary(scenario.peers_of(group));
    if (!summary.empty()) text += "  " + to_text(NodeId{first}) + ": " + summary + "\n";
    if (const foreign::Program* program = program_of(group)) {
      text += "  " + visible(group.name) + ": " + visible(program->launch().command) +
              (program->has_answered()
                   ? " answers as " + program->hello().name
                   : " was not started, so its options, operations and timers are not checked; "
                     "--allow-programs starts it") +
              "\n";
    }
    first += group.count;
  }
  return text;
}

// A missing file takes priority over an invalid one.
ExitCode both(ExitCode a, ExitCode b) { return std::max(a, b); }

ExitCode execute_validate(const Arguments& arguments) {
  ExitCode code = ExitCode::held;
  for (const std::string& file : arguments.all("FILES")) {
    ScenarioOptions options{file, {}, std::nullopt};
    options.recordings = arguments.text("--recordings");
    options.program = arguments.text("--program");
    const Loaded loaded = load(options);
    if (!loaded.scenario) {
      complain(loaded.errors);
    } else {
      const Scenario& scenario = *loaded.scenario;
      const std::string offered = overload_warning(scenario).empty() ? load_of(scenario) : "";
      std::string text = visible(file) + ": ok" + (offered.empty() ? "" : "; " + offered) + "\n";
      std::vector<std::string> notes = notes_of(scenario);
      if (std::string split = votes_will_split(scenario); !split.empty())
        notes.push_back(std::move(split));
      for (const std::string& note : notes) text += "  note: " + visible(note) + "\n";
      if (!print(text + summaries_of(scenario))) return ExitCode::io_error;
    }
    code = both(code, loaded.code);
  }
  return code;
}

// The verdicts of the runs do not affect the exit code.
ExitCode execute_fingerprints(const Arguments& arguments) {
  ExitCode code = ExitCode::held;
  for (const std::string& file : arguments.all("FILES")) {
    ScenarioOptions options{file, {}, std::nullopt};
    options.recordings = arguments.text("--recordings");
    options.program = arguments.text("--program");
    const Loaded loaded = load(options);
    code = both(code, loaded.code);
    if (!loaded.scenario) {
      complain(loaded.errors);
      continue;
    }
    const std::string again = own_command("run") + shell_quoted(file);
    set_replay_command(again.c_str());
    const RunOutcome outcome = run(*loaded.scenario);
    set_replay_command(nullptr);
    if (!print(to_hex(outcome.fingerprint) + " " + visible(file) + "\n")) return ExitCode::io_error;
  }
  return code;
}

}  // namespace

CommandSpec validate_spec() {
  return {"validate",
          "Check scenario files and report every error",
          "Example:\n  ballast validate scenarios/raft/*.json",
          {files_option, recordings_option, program_option, allow_programs_option},
          execute_validate,
          ProgramUse::if_allowed};
}

CommandSpec fingerprints_spec() {
  return {"fingerprints",
          "Run scenarios and show only their fingerprints",
          "Example:\n  ballast fingerprints scenarios/quick/*.json",
          {files_option, recordings_option, program_option, allow_programs_option},
          execute_fingerprints};
}

}  // namespace ballast
