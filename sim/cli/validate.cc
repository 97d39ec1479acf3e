// `ballast validate` and `ballast fingerprints`: one line for each scenario file, and its notes.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/invocation.h"
#include "sim/base/parts.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/run/no_leader.h"
#include "sim/run/run.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/offered_load.h"
#include "sim/scenario/peer_views.h"

namespace ballast {
namespace {

// The algorithms' summaries of their configuration, one line per group.
std::vector<std::string> summaries_of(const Scenario& scenario) {
  std::vector<std::string> lines;
  std::uint32_t first = 1;
  PeerViews views(scenario);
  for (const NodeGroup& group : scenario.groups) {
    const std::string summary = group.algorithm->options(group.config).summary(views.of(group));
    if (!summary.empty()) lines.push_back(to_text(NodeId{first}) + ": " + summary);
    if (const std::optional<ProgramInfo>& program = group.program) {
      lines.push_back(
          visible(group.name) + ": " + visible(program->command) +
          (program->has_answered
               ? !group.abilities.has(Ability::instant_start) ? " starts"
                                                              : " answers as " + program->name
               : " was not started, so its options, operations and timers are not checked; "
                 "--allow-programs starts it"));
    }
    first += group.count;
  }
  return lines;
}

// A missing file takes priority over an invalid one.
ExitCode both(ExitCode a, ExitCode b) { return std::max(a, b); }

// Returns what a command has to say about a valid scenario.
using Examine = Result (*)(const std::string& file, const Scenario& scenario);

// The text of each file appears at once, because a long list of runs can take minutes.
ExitCode for_each_file(const Arguments& arguments, Examine examine) {
  const bool as_json = format_of(arguments) == Format::json;
  std::vector<ResultRow> files;
  ExitCode code = ExitCode::held;
  for (const std::string& file : arguments.all("FILES")) {
    ScenarioOptions options{file, arguments.all("--set"), std::nullopt};
    options.recordings = arguments.text("--recordings");
    options.program = arguments.text("--program");
    const Loaded loaded = load(options);
    code = both(code, loaded.error.exit_code);
    Result result;
    if (loaded.scenario) {
      result = examine(file, *loaded.scenario);
      if (!as_json && show_result(result, arguments) != ExitCode::held) return ExitCode::io_error;
    } else {
      result.data.emplace_back("errors", json_cell(to_json(loaded.error.reports)));
      complain(loaded.error.text);
    }
    result.data.insert(result.data.begin(),
                       {{"file", visible(file)}, {"valid", loaded.scenario.has_value()}});
    files.push_back(result_members(result));
  }
  return !as_json || print(row_json({{"files", list_cell(files)}})) ? code : ExitCode::io_error;
}

// Removes all that would make the beginning of a run busier or calmer than the rest: the faults, a
// workload whose rate changes, and the wait for any other. Returns the time that it has skipped.
Duration make_pace_even(Scenario& scenario) {
  scenario.faults.clear();
  if (!scenario.workload) return {};
  Workload& workload = *scenario.workload;
  if (workload.script) workload.script->clear();
  if (std::holds_alternative<Bursts>(workload.arrivals) ||
      std::holds_alternative<RateCurve>(workload.arrivals) ||
      !setting_of_recording(workload).empty()) {
    workload.start = scenario.duration;
    workload.stop.reset();
    return {};
  }
  const Duration elected = std::min(workload.earliest_start(), inactivity_timeout_of(scenario) * 5);
  return std::exchange(workload.start, elected).value_or(elected) - elected;
}

// Only a run can tell how fast events come. So this plays the beginning twice, with a few events
// and with twice as many. The difference leaves out the start of the nodes.
std::optional<Note> event_budget_warning(Scenario scenario) {
  constexpr std::uint64_t max_probe_events = 20'000;
  constexpr std::uint32_t max_probed_servers = 1'000;  // More need most of those events to start.
  const auto has_program = [](const NodeGroup& group) { return group.program.has_value(); };
  // With `statistics`, a run ends as soon as it is precise enough.
  if (scenario.statistics || scenario.server_count() > max_probed_servers ||
      std::ranges::any_of(scenario.groups, has_program))
    return std::nullopt;
  const std::uint64_t budget = scenario.budget.events;
  const std::uint64_t step = std::clamp<std::uint64_t>(budget / 2, 1, max_probe_events);
  const Duration skipped = make_pace_even(scenario);
  std::vector<Time> ends;
  for (const std::uint64_t events : {step, 2 * step}) {
    scenario.budget.events = events;
    const RunOutcome probe = run(scenario, demands_of(scenario).for_measuring());
    if (probe.counters.events < events) return std::nullopt;
    ends.push_back(probe.ended + skipped);
  }
  const Wide spent_at = static_cast<Wide>(ends[0].ns) +
                        static_cast<Wide>((ends[1] - ends[0]).ns) * (budget - step) / step;
  Duration busy = scenario.length();
  if (const auto& workload = scenario.workload;
      workload && workload->stop > ends[0] - Time{} - skipped)
    busy = std::min(busy, *workload->stop);
  if (spent_at >= static_cast<Wide>(busy.ns)) return std::nullopt;
  return setting_note(
             "event_budget_too_small", "budget.events",
             formatted("is {}; at the pace of its beginning, the run uses that up after {} of "
                       "its duration, and ends as inconclusive",
                       with_commas(budget),
                       share_text(static_cast<std::uint64_t>(spent_at),
                                  static_cast<std::uint64_t>(scenario.length().ns))))
      .with("at", Time{static_cast<std::int64_t>(spent_at)});
}

Result validate(const std::string& file, const Scenario& scenario) {
  Result result{.title = scenario.name,
                .headline = visible(file) + ": ok",
                .is_headline_verbatim = true,
                .notes = notes_of(scenario)};
  if (const std::string offered = overload_warning(scenario) ? "" : load_of(scenario);
      !offered.empty()) {
    result.headline += "; " + offered;
    result.data.emplace_back("load", offered);
  }
  if (std::string split = votes_will_split(scenario); !split.empty())
    result.notes.push_back({"votes_will_split", std::move(split)});
  if (std::optional<Note> warning = event_budget_warning(scenario))
    result.notes.push_back(std::move(*warning));
  for (Note& note : result.notes) note.message = visible(note.message);
  const std::vector<std::string> groups = summaries_of(scenario);
  for (const std::string& line : groups) result.listing += formatted("  {}\n", line);
  result.data.emplace_back("groups", json_cell(to_json(groups)));
  return result;
}

// The verdict of the run does not affect the exit code.
Result fingerprint(const std::string& file, const Scenario& scenario) {
  const std::string again = own_command("run") + shell_quoted(file);
  set_replay_command(again.c_str());
  const std::string hex = to_hex(run(scenario, demands_of(scenario)).fingerprint);
  set_replay_command(nullptr);
  return {.title = scenario.name,
          .headline = formatted("{} {}", hex, visible(file)),
          .is_headline_verbatim = true,
          .data = {{"fingerprint", hex}}};
}

ExitCode execute_validate(const Arguments& arguments) {
  if (arguments.all("FILES").empty()) {
    if (arguments.has("--program"))
      throw UsageError{ErrorCode::not_in_build,
                       "--program talks to a program" + needs_absent_part("programs")};
    throw UsageError{ErrorCode::missing_argument, "name a scenario file, or --program COMMAND"};
  }
  return for_each_file(arguments, validate);
}

ExitCode execute_fingerprints(const Arguments& arguments) {
  return for_each_file(arguments, fingerprint);
}

}  // namespace

CommandSpec validate_spec() {
  return {
      "validate",
      "Report every error in a scenario, or try out a program",
      "Examples:\n"
      "  ballast validate scenarios/quick/raft_leader_crash.json\n"
      "  ballast validate --program 'python3 node.py' --directory mynode\n\n"
      "With --program and no file, three nodes boot, a client sends requests, and n1 restarts\n"
      "once. A second process gets every event and must give the same answer. In the output,\n"
      "> marks an event, < the answer and ! standard error.",
      {{"FILES", "", "Scenario files", Occurs::any_number},
       {"--program", "COMMAND", "Talk to this program; with FILES, put it in place of their first"},
       set_option,
       recordings_option,
       allow_programs_option,
       json_option,
       color_option},
      execute_validate,
      ProgramUse::if_allowed};
}

CommandSpec fingerprints_spec() {
  return {"fingerprints",
          "Run scenarios and show only their fingerprints",
          "Example:\n  ballast fingerprints scenarios/quick/raft_leader_crash.json",
          {files_option, set_option, recordings_option, program_option, allow_programs_option,
           json_option},
          execute_fingerprints};
}

}  // namespace ballast
