#include "sim/command/options.h"

#include <algorithm>
#include <utility>

#include "sim/base/json_writer.h"
#include "sim/base/text.h"
#include "sim/nemesis/random_faults.h"
#include "sim/trials/resources.h"

namespace ballast {

std::vector<std::string> profile_names(std::string_view) {
  std::vector<std::string> names;
  for (const NamedProfile& each : built_in_profiles()) names.emplace_back(each.name);
  return names;
}

ScenarioOptions scenario_options(const Arguments& arguments, std::string file) {
  ScenarioOptions options{std::move(file), arguments.all("--set"),
                          arguments.duration("--until", Duration{1})};
  options.recordings = arguments.text("--recordings");
  options.program = arguments.text("--program");
  options.allow_programs = arguments.has("--allow-programs");
  if (arguments.declares("--profile")) options.profile = arguments.text("--profile");
  if (arguments.declares("--require")) options.require = arguments.all("--require");
  return options;
}

std::string consent_arguments(const Arguments& arguments) {
  std::string text = arguments.has("--allow-programs") ? " --allow-programs" : "";
  if (arguments.has("--program")) text += " --program " + shell_quoted(arguments.text("--program"));
  return text;
}

SeedList seeds_of(const Arguments& arguments, std::string_view fallback) {
  const std::string text = arguments.text("--seeds");
  return SeedList::parse(text.empty() ? fallback : text);
}

std::uint32_t jobs_of(const Arguments& arguments) {
  return static_cast<std::uint32_t>(arguments.number("--jobs", 0, 1024).value_or(0));
}

std::uint32_t jobs_or_default(std::uint32_t jobs, std::span<const Scenario> scenarios) {
  if (jobs != 0) return jobs;
  std::uint64_t megabytes = scenarios.empty() ? BudgetSpec{}.megabytes : 0;
  for (const Scenario& each : scenarios) megabytes = std::max(megabytes, each.budget.megabytes);
  const Resources resources = available_resources();
  jobs = resources.parallel_runs(megabytes);
  // The remark is about this machine, so it stays out of the logs that people compare.
  if (jobs < resources.cpus && is_stderr_a_terminal()) {
    complain(
        formatted("ballast: using {} of {} CPUs, because a run may take {} of {} MB; --jobs "
                  "or budget.megabytes changes that\n",
                  jobs, resources.cpus, with_commas(megabytes), with_commas(resources.megabytes)));
  }
  return jobs;
}

TraceLevel trace_of(const Arguments& arguments) {
  return arguments.choice("--trace", TraceLevel::messages);
}

std::uint64_t trace_cap_of(const Arguments& arguments) {
  return arguments.number("--trace-cap", 1, 1'000'000'000).value_or(0);
}

bool expects_violation(const Arguments& arguments) {
  const std::string word = arguments.text("--expect");
  if (!word.empty() && word != "violation") reject_value("--expect", word, "\"violation\"");
  return !word.empty();
}

Format format_of(const Arguments& arguments) {
  return arguments.has("--json") ? Format::json : Format::text;
}

ExitCode print_text(const std::string& text) {
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

ExitCode print_document(const Arguments& arguments, const std::string& text) {
  if (format_of(arguments) == Format::text) return print_text(text);
  std::string json;
  JsonWriter(json).begin_object().member("text", text).end_object();
  return print_text(json + "\n");
}

Painter painter_of(const Arguments& arguments) {
  if (!arguments.declares("--color")) return Painter(ColorChoice::never);
  return Painter(arguments.choice("--color", ColorChoice::automatic));
}

std::uint64_t whole_milliseconds(Duration duration) {
  return static_cast<std::uint64_t>(duration.ns / 1'000'000);
}

}  // namespace ballast
