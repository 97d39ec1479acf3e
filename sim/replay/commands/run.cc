// `ballast run`: runs one scenario and writes its result directory.
#include "sim/base/assert.h"
#include "sim/base/invocation.h"
#include "sim/base/wide.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/present.h"
#include "sim/command/sources.h"
#include "sim/explain/explanation.h"
#include "sim/nemesis/random_faults.h"
#include "sim/output/files/manifest.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/results.h"
#include "sim/output/requests.h"
#include "sim/output/tiers.h"
#include "sim/replay/commands/commands.h"
#include "sim/scenario/programs.h"
#include "sim/trials/cause.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// A run is repeated to record the end of a long trace, and to tell the story of a violation.
class RunProgressLine final : public RunListener {
 public:
  explicit RunProgressLine(Duration duration) : end_{duration.ns} {}
  void erase() { line_.erase(); }

  void reached(Time now, std::uint64_t events) override {
    const std::uint64_t wall = wall_milliseconds();
    if (events < events_) {
      ++pass_;
      pass_begun_ = wall;
      end_ = now_;
    }
    events_ = events;
    now_ = now;
    if (wall == pass_begun_ || !line_.is_due(wall - begun_)) return;
    const std::uint64_t spent = wall - pass_begun_;
    std::string text = pass_ == 1 ? "" : "pass " + std::to_string(pass_) + ": ";
    // The check of liveness may run beyond the scenario's duration.
    text += formatted("{} of {} s simulated, {} events/s", fixed_point(now.ns / 1'000'000, 3),
                      fixed_point(std::max(now, end_).ns / 1'000'000, 3),
                      with_commas(events * 1000 / spent));
    if (now > Time{} && now < end_) {
      const Wide left = Wide{spent} * static_cast<std::uint64_t>(end_.ns - now.ns) /
                        static_cast<std::uint64_t>(now.ns);
      text += ", " + with_commas(static_cast<std::uint64_t>(left / 1000)) + " s left";
    }
    line_.show(text);
  }

 private:
  ProgressLine line_;
  const std::uint64_t begun_ = wall_milliseconds();
  std::uint64_t pass_begun_ = begun_;
  int pass_ = 1;
  std::uint64_t events_ = 0;
  Time now_;
  Time end_;
};

// After a violation, slow and failed requests would only distract from the story.
std::vector<ResultTable> request_tables(const Scenario& scenario, const RunOutcome& outcome) {
  const ServiceReport& service = outcome.service;
  std::vector<ResultTable> tables{tier_table(service.tiers, service.asking_ns)};
  if (!service.tiers.empty() && scenario.measured_from() > Time{})
    tables.front().footnotes.emplace_back("this table includes the warm-up");
  if (!outcome.violations.empty()) return tables;
  tables.push_back(phase_table(service.phases));
  ResultTable slowest = slow_request_table(explanation_of(outcome).slowest, scenario.node_names());
  // A service of four tiers has a dozen rows, most of them tiny.
  constexpr std::size_t max_slow_rows = 4;
  if (slowest.rows.size() > max_slow_rows) {
    slowest.footnotes.push_back(formatted(
        "summary.json has {}", counted(slowest.rows.size() - max_slow_rows, "smaller part")));
    slowest.rows.resize(max_slow_rows);
  }
  tables.push_back(std::move(slowest));
  tables.push_back(failure_table(service.failures, scenario.node_names()));
  return tables;
}

Result run_result(const Arguments& arguments, const Scenario& scenario, const RecordedRun& recorded,
                  const std::string& results) {
  const Story* story = recorded.story ? &*recorded.story : nullptr;
  Result result = run_verdict(scenario, recorded.outcome, story);
  if (!arguments.has("--quiet")) {
    result.title = scenario.name;
    result.method = formatted("{}, seed {}", arguments.text("FILE"), scenario.seed);
    result.details = run_details(scenario, recorded.outcome, scenario.asked_metrics);
    result.tables = request_tables(scenario, recorded.outcome);
  }
  const std::string consent = consent_arguments(arguments);
  result.next = {
      {"story", story == nullptr ? "" : visible(results) + "/violation.md"},
      {"log", story == nullptr ? "" : visible(program_log_in(results))},
      {"fingerprint", to_hex(recorded.outcome.fingerprint)},
      {"results", visible(results)},
      {"page", visible(results) + "/report.html"},
      {"replay", own_command("replay") + shell_quoted(results) + consent},
      {"inspect", story == nullptr ? "" : inspect_command(results) + consent},
      {"when fixed",
       story == nullptr || is_meant_to_fail(scenario) ? "" : fixed_command(results) + consent},
      {"plot", recorded.outcome.operations.ok == 0 ? "" : plot_command(results)}};
  return result;
}

ExitCode execute_run(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const Painter paint = painter_of(arguments);
  const ScenarioOptions options = scenario_options(arguments, arguments.text("FILE"));
  RecordOptions recording{.recording = {trace_of(arguments), trace_cap_of(arguments)},
                          .check = !arguments.has("--no-check"),
                          .expects_violation = expects_violation(arguments),
                          .keeps_partial_result = true};
  const std::string out = arguments.text("--out");
  const std::optional<std::uint64_t> seed = parse_seed(arguments.text("--seed"));
  if (arguments.has("--seed") && !seed) {
    reject_value("--seed", arguments.text("--seed"),
                 "a number from 0 to 2^64 - 1, in decimal or after 0x");
  }

  const std::uint64_t begun = wall_milliseconds();
  Loaded loaded = load(options);
  if (!loaded.scenario) throw loaded.error;
  Scenario& scenario = *loaded.scenario;
  if (seed) scenario.seed = *seed;
  ask_for_metrics(scenario, parse_metrics(arguments.text("--metrics"), {&scenario, 1}));
  require_bounds(scenario, parse_requirements("--require", options.require, {&scenario, 1}));

  const std::string again =
      own_command("run") + shell_quoted(options.file) + " --seed " + std::to_string(scenario.seed) +
      scenario_arguments(options) +
      (arguments.has("--metrics") ? " --metrics " + shell_quoted(arguments.text("--metrics")) : "");
  set_replay_command(again.c_str());
  if (!options.profile.empty() && options.profile != "none") {
    const Profile profile = require_profile(options.profile);
    scenario = with_random_faults(scenario, profile, scenario.seed);
    loaded.changed += (loaded.changed.empty() ? "" : "-") + folder_name(profile.title);
  }

  const std::string stem = stem_of(options.file);
  std::string name = "seed-" + std::to_string(scenario.seed);
  if (!loaded.changed.empty()) name += "-" + loaded.changed;
  ResultDirectory directory(out.empty() ? in_results(stem + "/" + name) : out,
                            {options.file, options.profile});

  catch_interrupts();
  RunProgressLine progress(scenario.length());
  if (!arguments.has("--quiet")) recording.recording.progress = &progress;
  const RecordedRun recorded = record_run(scenario, recording, directory);
  progress.erase();
  set_replay_command(nullptr);
  directory.commit(manifest_json(arguments.command_line(), wall_milliseconds() - begun));
  if (!arguments.has("--quiet")) mention_previous(directory);
  if (out.empty()) point_at("results/latest", stem + "/" + name);

  if (!print(format == Format::json
                 ? recorded.summary
                 : result_text(run_result(arguments, scenario, recorded, directory.path()), paint)))
    return ExitCode::io_error;
  if (recorded.diverged) {
    complain("ballast: not deterministic: a second run with the same seed gave another result\n");
    complain(programs().why_not_deterministic(scenario));
  }
  if (is_interrupted()) return ExitCode::interrupted;
  return recorded.outcome.exit_code();
}

}  // namespace

CommandSpec run_spec() {
  return {"run",
          "Run a scenario once and record what happened",
          "Examples:\n"
          "  ballast run scenarios/quick/raft_leader_crash.json\n"
          "  ballast run scenarios/quick/raft_leader_crash.json --seed 7 --set network.loss=5%\n"
          "  ballast run scenarios/quick/raft_leader_crash.json --trace full --out /tmp/crash",
          {{"FILE", "", "Scenario file, or - for standard input", Occurs::once},
           set_option,
           until_option,
           profile_option,
           recordings_option,
           program_option,
           allow_programs_option,
           {"--seed", "N", "Use this seed instead of the scenario's"},
           metrics_option,
           require_option,
           trace_option,
           trace_cap_option,
           out_option,
           expect_option,
           quiet_option,
           {"--no-check", "", "Disable all checks, to measure their cost"},
           json_option,
           color_option},
          execute_run};
}

}  // namespace ballast
