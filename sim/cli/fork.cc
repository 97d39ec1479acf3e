// `ballast fork`: shows when a violation became likely.
#include "sim/explore/fork.h"

#include "sim/cli/commands.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/load.h"
#include "sim/cli/sources.h"
#include "sim/explore/interval.h"
#include "sim/report/record/divergence.h"

namespace ballast {
namespace {

constexpr std::size_t curve_points = 11;

std::string interval_text(std::uint64_t failures, std::uint64_t runs) {
  const Interval interval = failure_probability(failures, runs);
  return percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper);
}

std::string line(const ForkPoint& point) {
  std::string text = "  " + to_brief_text(point.at);
  text += "  after event " + with_commas(point.after_event) + "  " + with_commas(point.violated) +
          " of " + with_commas(point.runs) + " (" + interval_text(point.violated, point.runs) + ")";
  if (point.another > 0) text += ", " + with_commas(point.another) + " violate another property";
  return text + "\n";
}

void write(JsonWriter& w, const ForkPoint& point) {
  w.begin_object().member("time", point.at.ns).member("after_event", point.after_event);
  w.member("runs", point.runs).member("violated", point.violated);
  w.member("other_violations", point.another).end_object();
}

struct ForkReport {
  std::vector<ForkPoint> curve;
  std::optional<ForkPoint> turning;
  std::vector<std::string> event;  // of the turning point
};

std::string as_text(const ForkReport& found, const RunOutcome& outcome, bool whole) {
  const Violation& first = outcome.violations.front();
  std::string text = first.property + " is violated at " + to_brief_text(first.at) + ", event " +
                     with_commas(first.event.value) +
                     "; continuations with new seeds that violate it (95 % interval)\n";
  for (const ForkPoint& point : found.curve) text += line(point);
  if (!whole) return text;
  if (!found.turning) {
    return text + "no turning point: other seeds can avoid the violation until the last event\n";
  }
  if (found.turning->after_event == 0) {
    return text + "nearly certain from the start: the scenario fails with almost every seed\n";
  }
  text += "turning point: event " + with_commas(found.turning->after_event) + " at " +
          to_brief_text(found.turning->at) + ", after which " +
          with_commas(found.turning->violated) + " of " + with_commas(found.turning->runs) +
          " continuations violate it\n";
  for (const std::string& each : found.event) text += wrap("  ", each, 6);
  return text;
}

std::string as_json(const ForkReport& found, const RunOutcome& outcome) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object();
  w.member("property", std::string_view(outcome.violations.front().property));
  w.member("event", outcome.violations.front().event.value);
  w.key("curve").begin_array();
  for (const ForkPoint& point : found.curve) write(w, point);
  w.end_array().key("turning_point");
  if (found.turning) {
    write(w, *found.turning);
  } else {
    w.null();
  }
  w.key("what").begin_array();
  for (const std::string& each : found.event) w.value(std::string_view(each));
  w.end_array().end_object();
  return text + "\n";
}

// Reads --seeds as a count, or as a range like the other commands.
std::uint64_t continuation_count(const Arguments& arguments) {
  if (arguments.text("--seeds").find("..") != std::string::npos) return seeds_of(arguments).size();
  return arguments.number("--seeds", 1, 1'000'000).value_or(40);
}

ExitCode execute_fork(const Arguments& arguments) {
  const std::string path = arguments.text("PATH");
  const Format format = format_of(arguments);
  const std::uint32_t jobs = jobs_of(arguments);
  const std::optional<Duration> at = arguments.duration("--at", Duration{});
  const std::uint64_t seeds = continuation_count(arguments);
  const NamedRun given = find_run(path, arguments);
  if (!given.scenario) {
    complain(given.errors);
    return given.code;
  }
  const RunOutcome outcome = run(*given.scenario);
  if (outcome.verdict != Verdict::violated) {
    complain("ballast fork: this run violates nothing (" + std::string(name_of(outcome.verdict)) +
             ")\n");
    return ExitCode::inconclusive;
  }
  catch_interrupts();
  Trials trials(jobs, 0, interrupted());
  Forks forks(*given.scenario, outcome, seeds, trials);
  ForkReport found;
  if (at) {
    found.curve.push_back(forks.at(Time{} + *at));
  } else {
    found.curve = forks.curve(curve_points);
    found.turning = forks.turning_point();
    if (found.turning && found.turning->after_event > 0) {
      const std::uint64_t event = found.turning->after_event;
      for (const TraceRecord& each : records_of(*given.scenario, event, event)) {
        found.event.push_back(line_of(each, Names(*given.scenario)));
      }
    }
  }
  if (*interrupted() != 0) return ExitCode::interrupted;
  const std::string text =
      format == Format::json ? as_json(found, outcome) : as_text(found, outcome, !at);
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec fork_spec() {
  return {"fork",
          "Find the event after which a failure was nearly certain",
          "Examples:\n"
          "  ballast fork repro.json\n"
          "  ballast fork repro.json --at 1.2s --seeds 200\n\n"
          "Repeats the run up to a point and continues it with new seeds. The share of the\n"
          "continuations that violate the property shows how likely the failure was at that point.",
          {failure_option,
           {"--at", "TIME", "Fork only at this time; default at points over the whole run"},
           {"--seeds", "N", "Number of continuations at each point; default 40"},
           recordings_option,
           program_option,
           allow_programs_option,
           jobs_option,
           json_option,
           color_option},
          execute_fork};
}

}  // namespace ballast
