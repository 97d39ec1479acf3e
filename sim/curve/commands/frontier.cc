// `ballast frontier`: reads the range to search and prints the probes.
#include "sim/curve/frontier.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/show_result.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/load_point.h"
#include "sim/measure/metric.h"
#include "sim/output/files/invocation.h"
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

ResultTable probe_table(const Frontier& frontier, const Range& range,
                        const std::vector<Metric>& metrics) {
  ResultTable table{"values"};
  for (const auto& [value, each] : frontier.probes) {
    ResultRow properties;
    std::vector<std::string> broken;
    for (const auto& [property, count] : each.properties) {
      properties.push_back({property, "", count});
      broken.push_back(formatted("{} {}", property, with_commas(count)));
    }
    if (each.inconclusive > 0) broken.push_back(with_commas(each.inconclusive) + " inconclusive");
    const Interval interval = failure_probability(each.violated, each.runs);
    const Requests& requests = each.metrics.requests;
    ResultRow row{
        {"of", "value", range.text(value)},
        {"runs", "runs", each.runs},
        {"fresh_seeds", each.has_fresh_seeds},
        {"violated", "broken", each.violated},
        {"inconclusive", each.inconclusive},
        {"properties", object_cell(properties)},
        {"", "probability", probability_text(each)},
        {"probability_low", number_cell(decimal(interval.low, Bound::lower))},
        {"probability_high", number_cell(decimal(interval.high, Bound::upper))},
        {"failed_share",
         metrics.empty() || std::ranges::any_of(metrics, &Metric::is_share_of_failures) ? ""
                                                                                        : "failed",
         share_cell(requests.failed, requests.count())},
        {"open_share", metrics.empty() ? "" : "open", share_cell(each.open, each.invoked)}};
    for (std::size_t k = 0; k < metrics.size(); ++k) {
      const MetricEstimate measured = each.metrics.estimate(metrics, k);
      row.push_back({metrics[k].key(), metrics[k].name, estimate_cell(metrics[k].unit, measured)});
      if (measured.runs == 0)
        table.footnotes = {"a metric has no value in any run; check the duration and the warmup"};
    }
    row.push_back({"", "what broke", joined(broken)});
    table.rows.push_back(std::move(row));
  }
  if (std::ranges::any_of(frontier.probes,
                          [](const auto& each) { return each.second.has_fresh_seeds; })) {
    table.footnotes.push_back(
        formatted("a value with {} runs held with the first seeds, and shows the fresh seeds {}",
                  with_commas(frontier.fresh_seeds.size()), frontier.fresh_seeds.text()));
  }
  table.add_caveats_of_cells();
  return table;
}

Result frontier_result(const Frontier& frontier, const Range& range, const ScenarioOptions& base) {
  Result result{.data = {{"path", range.path}}};
  for (const auto& [value, probe] : frontier.probes) {
    if (probe.why_inconclusive && result.warnings.empty())
      result.warnings.push_back(
          probe.why_inconclusive->labelled("inconclusive at " + range.text(value)));
  }
  if (!frontier.bracket) {
    result.headline =
        frontier.probes.at(range.low).violated > 0
            ? formatted("no frontier: both {} and {} break it", range.text(range.low),
                        range.text(range.high))
            : formatted("no frontier: {} does not break it either", range.text(range.high));
    return result;
  }
  const auto& [holds, breaks] = *frontier.bracket;
  const FrontierProbe& broken = frontier.probes.at(breaks);
  const FrontierProbe& held = frontier.probes.at(holds);
  result.headline = formatted("frontier: {} of {} broke at {}, and none of {} at {}",
                              with_commas(broken.violated), counted(broken.runs, "run"),
                              range.text(breaks), with_commas(held.runs), range.text(holds));
  result.explanation.push_back(
      {"", formatted(
               "Up to {} of all runs may still break at {}. Leave a margin, or give more --seeds.",
               percent(failure_probability(0, held.runs).high, Bound::upper), range.text(holds))});
  result.data.push_back({"holds_at", range.text(holds)});
  result.data.push_back({"breaks_at", range.text(breaks)});
  for (const std::int64_t value : frontier.holds_again) {
    result.warnings.push_back(
        {"not_monotone", formatted("not monotone: holds again at {}, so {} values may break it too",
                                   range.text(value), holds < breaks ? "smaller" : "larger")});
  }
  const ScenarioOptions options = with_varied(base, range.path, range.text(breaks));
  result.next = {
      {"replay", formatted("{}{} --seed {}{}{}", own_command("run"), shell_quoted(options.file),
                           broken.first_seed, scenario_arguments(options),
                           options.allow_programs ? " --allow-programs" : "")}};
  return result;
}

ExitCode execute_frontier(const Arguments& arguments) {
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
  if (!highest.all_have(Ability::simulated_capacity) &&
      (range->path.starts_with("workload.arrivals") || range->path == "workload.load"))
    throw unsuitable_scenario(why_load_is_fixed(highest));
  const VariedFile axis(options, *range);
  const std::vector<Requirement> required =
      parse_requirements("--require", arguments.all("--require"), {&highest, 1});
  catch_interrupts();
  WorkerPool pool(jobs_or_default(jobs_of(arguments), {&highest, 1}));
  const Frontier frontier = find_frontier(axis, range->low, range->high, required, seeds, pool);
  Result result = frontier_result(frontier, *range, options);
  result.title = highest.name;
  result.method = formatted("{}, seeds {}, 95 % intervals", range->path, seeds.text());
  result.tables = {probe_table(frontier, *range, required_metrics(required))};
  return show_result(result, arguments);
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
      "seed does, and then three times as many fresh seeds. The answer is as precise as the runs\n"
      "allow. `ballast describe metrics` lists the metrics.",
      {file_option,
       {"--vary", "PATH=LOW:HIGH", "The setting to vary, and its range", Occurs::once},
       require_option,
       {"--seeds", "A..B", "Seeds to run at each value; default 1..20"},
       set_option,
       until_option,
       recordings_option,
       program_option,
       allow_programs_option,
       jobs_option,
       color_option,
       json_option},
      execute_frontier};
}

}  // namespace ballast
