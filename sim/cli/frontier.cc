// `ballast frontier`: reads the range to search and prints the probes.
#include "sim/explore/frontier.h"

#include "sim/base/parse.h"
#include "sim/cli/commands.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/load.h"
#include "sim/explore/interval.h"
#include "sim/explore/invocation.h"

namespace ballast {
namespace {

// Values are stored as integers: nanoseconds, hundredths of a percent, or plain numbers.
enum class RangeUnit : std::uint8_t { duration, percent, number };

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
  const Parsed<Ratio> parsed = parse_ratio(text);
  if (!parsed.value || !text.ends_with('%')) return std::nullopt;
  const Wide hundredths = Wide{parsed.value->numerator} * 10'000;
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
  for (const RangeUnit unit : {RangeUnit::number, RangeUnit::percent, RangeUnit::duration}) {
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

std::string as_text(const Frontier& frontier, const Range& range, const SeedList& seeds,
                    const ScenarioOptions& base) {
  std::string text = range.path + " from " + range.text(range.low) + " to " +
                     range.text(range.high) + ", seeds " + seeds.text() +
                     ": how many runs violate a property (95 % interval)\n";
  for (const auto& [value, each] : frontier.probes) {
    text += "  " + range.text(value) + "  " + with_commas(each.violated) + " of " +
            with_commas(each.runs) + " (" + probability_text(each) + ")";
    for (const auto& [property, count] : each.properties) {
      text += ", " + property + " " + with_commas(count);
    }
    if (each.inconclusive > 0) text += ", " + with_commas(each.inconclusive) + " inconclusive";
    text += "\n";
  }
  if (!frontier.bracket) {
    return text + (frontier.probes.at(range.low).violated > 0
                       ? "no frontier: already " + range.text(range.low) + " breaks it\n"
                       : "no frontier: " + range.text(range.high) + " does not break it either\n");
  }
  const auto& [low, high] = *frontier.bracket;
  text += "frontier: holds at " + range.text(low) + " (failure probability " +
          probability_text(frontier.probes.at(low)) + "), breaks at " + range.text(high) + "\n";
  for (const auto& [value, each] : frontier.probes) {
    if (value <= high || each.violated > 0) continue;
    text += "not monotone: holds again at " + range.text(value) +
            ", so smaller values may break it too\n";
  }
  const ScenarioOptions options = with_varied(base, range.path, range.text(high));
  return text + "  replay  " + own_command("run") + shell_quoted(options.file) + " --seed " +
         std::to_string(frontier.probes.at(high).first_seed) + scenario_arguments(options) + "\n";
}

std::string as_json(const Frontier& frontier, const Range& range) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().member("path", std::string_view(range.path)).key("probes").begin_array();
  for (const auto& [value, each] : frontier.probes) {
    w.begin_object().member("value", std::string_view(range.text(value)));
    w.member("runs", each.runs).member("inconclusive", each.inconclusive);
    w.member("violated", each.violated).key("properties").begin_object();
    for (const auto& [property, count] : each.properties) w.member(property, count);
    w.end_object().end_object();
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
  const std::optional<Range> range = parse_range(arguments.text("--vary"));
  if (!range) {
    reject_value("--vary", arguments.text("--vary"),
                 "PATH=LOW:HIGH with two durations, percentages or whole numbers, such as "
                 "network.loss=0%:60%");
  }
  catch_interrupts();
  Trials trials(jobs_of(arguments), 0, interrupted());
  const Frontier frontier =
      find_frontier(VariedFile(options, *range), range->low, range->high, seeds, trials);
  if (*interrupted() != 0) return ExitCode::interrupted;
  const std::string text = format == Format::json ? as_json(frontier, *range)
                                                  : as_text(frontier, *range, seeds, options);
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec frontier_spec() {
  return {"frontier",
          "Find the smallest value of a setting that breaks a property",
          "Examples:\n"
          "  ballast frontier scenario.json --vary network.loss=0%:60% --seeds 1..50\n"
          "  ballast frontier scenario.json --vary faults.0.for=0s:500ms\n\n"
          "PATH is written as for --set. LOW and HIGH are durations, percentages or whole numbers.",
          {file_option,
           {"--vary", "PATH=LOW:HIGH", "The setting to vary, and its range", Occurs::once},
           {"--seeds", "A..B", "Seeds to run at each value; default 1..20"},
           set_option,
           until_option,
           recordings_option,
           program_option,
           jobs_option,
           format_option},
          execute_frontier};
}

}  // namespace ballast
