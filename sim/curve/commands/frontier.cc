// `ballast frontier`: reads the range to search and prints the probes.
#include "sim/curve/frontier.h"

#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/commands/measure_names.h"
#include "sim/measure/latency.h"
#include "sim/output/files/invocation.h"
#include "sim/run/figures.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

// Values are stored as integers: nanoseconds, hundredths of a percent or of 1/s, or plain numbers.
enum class RangeUnit : std::uint8_t { duration, percent, rate, number };

struct Range {
  std::string path;
  RangeUnit unit = RangeUnit::number;
  std::int64_t low = 0;
  std::int64_t high = 0;

  std::string text(std::int64_t value) const {
    switch (unit) {
      case RangeUnit::duration:
        return to_text(Duration{value});
      case RangeUnit::percent:
        return fixed_point(value, 2) + "%";
      case RangeUnit::rate:
        return fixed_point(value, 2) + "/s";
      case RangeUnit::number:
        break;
    }
    return std::to_string(value);
  }
};

std::optional<std::int64_t> parse_whole(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  constexpr std::uint64_t most = std::uint64_t{1} << 62;
  std::uint64_t number = 0;
  if (text.empty() || text.size() > 18) return std::nullopt;
  for (const char c : text) {
    if (c < '0' || c > '9') return std::nullopt;
    number = number * 10 + static_cast<std::uint64_t>(c - '0');
  }
  if (number > most) return std::nullopt;
  return negative ? -static_cast<std::int64_t>(number) : static_cast<std::int64_t>(number);
}

std::optional<std::int64_t> in_unit(std::string_view text, RangeUnit unit) {
  // Zero needs no unit.
  if (unit == RangeUnit::number || text == "0") return parse_whole(text);
  if (unit == RangeUnit::duration) {
    const Parsed<Duration> parsed = parse_duration(text);
    if (!parsed.value) return std::nullopt;
    return parsed.value->ns;
  }
  const std::string_view suffix = unit == RangeUnit::rate ? "/s" : "%";
  if (!text.ends_with(suffix)) return std::nullopt;
  const Parsed<Ratio> parsed = parse_ratio(text.substr(0, text.size() - suffix.size()));
  if (!parsed.value || parsed.value->numerator >> 55 != 0) return std::nullopt;
  const Wide hundredths = Wide{parsed.value->numerator} * 100;
  if (hundredths % parsed.value->denominator != 0) return std::nullopt;
  return static_cast<std::int64_t>(hundredths / parsed.value->denominator);
}

// Parses "network.loss=0%:60%".
std::optional<Range> parse_range(const std::string& text) {
  const std::size_t equals = text.find('=');
  const std::size_t colon = text.find(':', equals == std::string::npos ? 0 : equals);
  if (equals == std::string::npos || colon == std::string::npos || equals == 0) return std::nullopt;
  const std::string low = text.substr(equals + 1, colon - equals - 1);
  const std::string high = text.substr(colon + 1);
  for (const RangeUnit unit :
       {RangeUnit::number, RangeUnit::percent, RangeUnit::rate, RangeUnit::duration}) {
    const std::optional<std::int64_t> from = in_unit(low, unit);
    const std::optional<std::int64_t> to = in_unit(high, unit);
    if (!from || !to || *from >= *to) continue;
    return Range{text.substr(0, equals), unit, *from, *to};
  }
  return std::nullopt;
}

class VariedFile final : public FrontierAxis {
 public:
  VariedFile(const ScenarioOptions& options, const Range& range)
      : options_(options), range_(range) {}
  Scenario scenario_at(std::int64_t value) const override {
    return require_scenario(with_varied(options_, range_.path, range_.text(value)));
  }

 private:
  const ScenarioOptions& options_;
  const Range& range_;
};

std::string probability_text(const FrontierProbe& probe) {
  const Interval interval = failure_probability(probe.violated, probe.runs);
  if (probe.violated == 0) return "< " + percent(interval.high, Bound::upper);
  return percent(interval.low, Bound::lower) + " to " + percent(interval.high, Bound::upper);
}

std::string measured_text(const FrontierProbe& probe, const std::vector<Requirement>& required) {
  if (required.empty()) return {};
  std::string text = probe.requests == 0
                         ? "no requests"
                         : share_text(probe.failed, probe.requests) + " of the requests failed";
  if (probe.open > 0)
    text += ", " + share_text(probe.open, probe.invoked) + " were open at the end";
  for (std::size_t i = 0; i < required.size(); ++i) {
    const MetricInfo& measure = required[i].measure;
    text += "; " + std::string(measure.name) + " " +
            (probe.measured[i].runs() == 0
                 ? "has no value in any run (check the duration and the warmup)"
                 : figure_words(measure.unit, probe.measured[i]));
  }
  return wrap("      ", text, 6);
}

std::string as_text(const Frontier& frontier, const Range& range, const SeedList& seeds,
                    const std::vector<Requirement>& required, const ScenarioOptions& base) {
  std::string text = range.path + " from " + range.text(range.low) + " to " +
                     range.text(range.high) + ", seeds " + seeds.text() + ": how many runs " +
                     (required.empty() ? "violate a property" : "miss a requirement") +
                     " (95 % interval)\n";
  for (const auto& [value, each] : frontier.probes) {
    text += "  " + range.text(value) + "  " + with_commas(each.violated) + " of " +
            with_commas(each.runs) + " (" + probability_text(each) + ")";
    for (const auto& [property, count] : each.properties) {
      text += ", " + property + " " + with_commas(count);
    }
    if (each.inconclusive > 0) text += ", " + with_commas(each.inconclusive) + " inconclusive";
    text += "\n" + measured_text(each, required);
  }
  if (!frontier.bracket) {
    return text + (frontier.probes.at(range.low).violated > 0
                       ? "no frontier: both " + range.text(range.low) + " and " +
                             range.text(range.high) + " break it\n"
                       : "no frontier: " + range.text(range.high) + " does not break it either\n");
  }
  const auto& [holds, breaks] = *frontier.bracket;
  text += "frontier: holds at " + range.text(holds) + " (failure probability " +
          probability_text(frontier.probes.at(holds)) + "), breaks at " + range.text(breaks) + "\n";
  for (const auto& [value, each] : frontier.probes) {
    if ((value < breaks) == (holds < breaks) || each.violated > 0) continue;
    text += "not monotone: holds again at " + range.text(value) + ", so " +
            (holds < breaks ? "smaller" : "larger") + " values may break it too\n";
  }
  const ScenarioOptions options = with_varied(base, range.path, range.text(breaks));
  return text + "  replay  " + own_command("run") + shell_quoted(options.file) + " --seed " +
         std::to_string(frontier.probes.at(breaks).first_seed) + scenario_arguments(options) +
         (options.allow_programs ? " --allow-programs" : "") + "\n";
}

std::string as_json(const Frontier& frontier, const Range& range,
                    const std::vector<Requirement>& required) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("path", std::string_view(range.path)).key("probes").begin_array();
  for (const auto& [value, each] : frontier.probes) {
    w.begin_object().member("value", std::string_view(range.text(value)));
    w.member("runs", each.runs).member("inconclusive", each.inconclusive);
    w.member("violated", each.violated).key("properties").begin_object();
    for (const auto& [property, count] : each.properties) w.member(property, count);
    const Interval interval = failure_probability(each.violated, each.runs);
    w.end_object().key("probability_low").raw(decimal(interval.low, Bound::lower));
    w.key("probability_high").raw(decimal(interval.high, Bound::upper));
    w.member("requests", each.requests).member("failed", each.failed);
    w.member("invoked", each.invoked).member("open", each.open);
    w.key("required").begin_array();
    for (std::size_t i = 0; i < required.size(); ++i) {
      const MetricInfo& measure = required[i].measure;
      w.begin_object().member("measure", std::string_view(figure_key(measure.name, measure.unit)));
      write_figure(w, measure.unit, each.measured[i]);
      w.end_object();
    }
    w.end_array().end_object();
  }
  w.end_array();
  if (frontier.bracket) {
    w.member("holds_at", std::string_view(range.text(frontier.bracket->first)));
    w.member("breaks_at", std::string_view(range.text(frontier.bracket->second)));
  }
  w.end_object();
  return text + "\n";
}

ExitCode execute_frontier(const Arguments& arguments) {
  const Format format = format_of(arguments);
  const ScenarioOptions options = scenario_options(arguments, arguments.text("FILE"));
  const SeedList seeds = seeds_of(arguments, "1..20");
  std::optional<Range> range = parse_range(arguments.text("--vary"));
  if (!range) {
    reject_value(
        "--vary", arguments.text("--vary"),
        "PATH=LOW:HIGH with two durations, percentages, rates per second or whole numbers, such as "
        "network.loss=0%:60%");
  }
  std::vector<std::string> paths;
  const Scenario highest =
      require_scenario(with_varied(options, range->path, range->text(range->high)), &paths);
  range->path = paths.front();
  const VariedFile axis(options, *range);
  const std::vector<Requirement> required =
      parse_requirements("--require", arguments.all("--require"), highest);
  catch_interrupts();
  Trials trials(jobs_of(arguments), 0, interrupted());
  const Frontier frontier = find_frontier(axis, range->low, range->high, required, seeds, trials);
  if (*interrupted() != 0) return ExitCode::interrupted;
  const std::string text = format == Format::json
                               ? as_json(frontier, *range, required)
                               : as_text(frontier, *range, seeds, required, options);
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec frontier_spec() {
  return {
      "frontier",
      "Find the value of a setting at which a property or a requirement breaks",
      "Examples:\n"
      "  ballast frontier scenario.json --vary network.loss=0%:60% --seeds 1..50\n"
      "  ballast frontier scenario.json --vary faults.0.for=0s:500ms\n"
      "  ballast frontier scenario.json --vary nodes.endpoint.count=4:32 --require 'p99<=200ms'\n\n"
      "PATH is written as for --set. LOW and HIGH are durations, percentages, rates such as\n"
      "40/s, or whole numbers. Either end may be the one that breaks. A value holds if every\n"
      "seed does. A measure is failed, mean, p50, p99, throughput, or a figure that `run` shows.",
      {file_option,
       {"--vary", "PATH=LOW:HIGH", "The setting to vary, and its range", Occurs::once},
       {"--require", "BOUND",
        "A bound for every run, as in 'p99<=200ms' or 'throughput>=40'; may be repeated",
        Occurs::any_number},
       {"--seeds", "A..B", "Seeds to run at each value; default 1..20"},
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       json_option},
      execute_frontier};
}

}  // namespace ballast
