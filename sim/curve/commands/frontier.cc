// `ballast frontier`: reads the range to search and prints the probes.
#include "sim/curve/frontier.h"

#include <algorithm>
#include <charconv>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/command/cells.h"
#include "sim/command/load.h"
#include "sim/command/metric_options.h"
#include "sim/command/study.h"
#include "sim/curve/commands/commands.h"
#include "sim/curve/load_point.h"
#include "sim/output/grid_table.h"
#include "sim/trials/grid.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

// Values are stored as integers: nanoseconds, hundredths of a percent or of 1/s, or plain numbers.
enum class RangeUnit : std::uint8_t { number, percent, rate, duration };

std::string_view suffix_of(RangeUnit unit) { return unit == RangeUnit::rate ? "/s" : "%"; }

struct Range {
  std::string path;
  RangeUnit unit = RangeUnit::number;
  std::int64_t low = 0;
  std::int64_t high = 0;

  std::string text(std::int64_t value) const {
    if (unit == RangeUnit::duration) return to_text(Duration{value});
    if (unit == RangeUnit::number) return std::to_string(value);
    return fixed_point(value, 2).append(suffix_of(unit));
  }
};

std::optional<std::int64_t> parse_whole(std::string_view text) {
  constexpr std::size_t max_digits = 18;  // The distance between two such numbers has 63 bits.
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  const bool is_valid = error == std::errc{} && end == text.end() && text.size() <= max_digits;
  return is_valid ? std::optional(number) : std::nullopt;
}

std::optional<std::int64_t> in_unit(std::string_view text, RangeUnit unit) {
  // Zero needs no unit.
  if (unit == RangeUnit::number || text == "0") return parse_whole(text);
  if (unit == RangeUnit::duration)
    return parse_duration(text).value.transform([](Duration d) { return d.ns; });
  const std::string_view suffix = suffix_of(unit);
  if (!text.ends_with(suffix)) return std::nullopt;
  const Parsed<Ratio> parsed = parse_ratio(text.substr(0, text.size() - suffix.size()));
  if (!parsed.value || parsed.value->numerator >> 55 != 0) return std::nullopt;
  const Wide hundredths = Wide{parsed.value->numerator} * 100;
  if (hundredths % parsed.value->denominator != 0) return std::nullopt;
  return static_cast<std::int64_t>(hundredths / parsed.value->denominator);
}

// Parses "network.loss=0%:60%".
Range parse_range(const std::string& text) {
  std::string_view rest = text;
  const std::string path(take_until(rest, '='));
  const std::string_view low = take_until(rest, ':');
  for (const RangeUnit unit :
       {RangeUnit::number, RangeUnit::percent, RangeUnit::rate, RangeUnit::duration}) {
    const std::optional<std::int64_t> from = in_unit(low, unit), to = in_unit(rest, unit);
    if (!path.empty() && from && to && *from < *to) return {path, unit, *from, *to};
  }
  reject_value(
      "--vary", text,
      "PATH=LOW:HIGH with two durations, percentages, rates per second or whole numbers, such as "
      "network.loss=0%:60%");
}

// Only files have the last metric, which is `failed`, if nobody has asked for it.
ResultRow value_row(const Frontier::Value& value, std::span<const Metric> metrics,
                    std::size_t shown) {
  const CellTotals& totals = value.totals;
  ResultRow properties;
  std::vector<std::string> broken;
  for (const auto& [property, count] : value.broken_claims()) {
    properties.push_back({property, count});
    broken.push_back(formatted("{} {}", property, with_commas(count)));
  }
  if (totals.undecided_runs > 0) {
    broken.push_back(with_commas(totals.undecided_runs) + " inconclusive");
  } else if (value.standing == CellStanding::undecided) {
    broken.emplace_back("undecided");
  }
  const Interval interval = failure_probability(value.broken_runs(), value.judged_runs());
  const std::string at_most = percent(interval.high, Bound::upper);
  const Requests& requests = totals.metrics.requests;
  ResultRow row{
      {"standing", name_of(value.standing)},
      {"runs", "runs", totals.runs()},
      {"fresh_seeds", value.is_confirmation},
      {"violated", "broken", value.broken_runs()},
      {"inconclusive", totals.undecided_runs},
      {"properties", object_cell(properties)},
      {"", "probability",
       value.judged_runs() == 0   ? "-"
       : value.broken_runs() == 0 ? "< " + at_most
                                  : percent(interval.low, Bound::lower) + " to " + at_most},
      {"probability_low", number_cell(decimal(interval.low, Bound::lower))},
      {"probability_high", number_cell(decimal(interval.high, Bound::upper))},
      {"failed_share", shown > 0 && shown < metrics.size() ? "failed" : "",
       share_cell(requests.failed, requests.count())},
      {"open_share", shown > 0 ? "open" : "",
       share_cell(totals.open_operations, totals.invoked_operations)}};
  for (std::size_t k = 0; k < metrics.size(); ++k) {
    row.push_back({metrics[k].key(), k < shown ? metrics[k].name : "",
                   estimate_cell(metrics[k].unit, totals.metrics.estimate(metrics, k))});
  }
  std::ranges::move(span_columns(value.spec, totals), std::back_inserter(row));
  row.push_back({"", "what broke", joined(broken)});
  return row;
}

ResultTable value_table(const Frontier& frontier, const Range& range,
                        const FrontierQuestion& question, std::size_t shown) {
  ResultTable table{"values"};
  for (const auto& [value, each] : frontier.values) {
    ResultRow& row = table.rows.emplace_back(value_row(each, question.metrics, shown));
    row.insert(row.begin(), {"of", "value", range.text(value)});
    if (!each.is_confirmation || !table.footnotes.empty()) continue;
    table.footnotes.push_back(
        formatted("a value with {} runs held with the first seeds, and shows the fresh seeds {}",
                  with_commas(each.order.seeds.size()), each.order.seeds.text()));
  }
  table.add_caveats_of_cells();
  return table;
}

void explain_frontier(const Frontier& frontier, const Range& range, const std::string& consent,
                      Result& result) {
  const Frontier::Value& broken = frontier.values.at(*frontier.breaks);
  const std::string breaks = range.text(*frontier.breaks);
  result.headline = formatted("frontier: {} of {} broke at {}", with_commas(broken.broken_runs()),
                              counted(broken.judged_runs(), "run"), breaks);
  result.data.push_back({"breaks_at", breaks});
  const ExampleRun& first = broken.totals.first_violated ? *broken.totals.first_violated
                                                         : *broken.totals.first_missed_bound;
  result.next = {{"replay", run_command(broken.spec, first.seed, first.variant, consent)}};
  if (!frontier.holds) return;
  const Frontier::Value& held = frontier.values.at(*frontier.holds);
  const std::string holds = range.text(*frontier.holds);
  result.headline += formatted(", and {} of {} at {}",
                               held.broken_runs() == 0 ? "none" : with_commas(held.broken_runs()),
                               with_commas(held.judged_runs()), holds);
  const Interval rest = failure_probability(held.broken_runs(), held.judged_runs());
  result.explanation.push_back(
      {"", formatted(
               "Up to {} of all runs may still break at {}. Leave a margin, or give more --seeds.",
               percent(rest.high, Bound::upper), holds)});
  result.data.push_back({"holds_at", holds});
  for (const std::int64_t value : frontier.holds_again) {
    result.warnings.push_back(
        {"not_monotone",
         formatted("not monotone: holds again at {}, so {} values may break it too",
                   range.text(value), frontier.holds < frontier.breaks ? "smaller" : "larger")});
  }
}

// With --may-miss, a bound may be broken in some runs, and undecided in others.
Note why_undecided(const Frontier::Value& value) {
  const std::vector<CellClaim> claims = claims_of_cell(value.spec, value.totals);
  const auto open = std::ranges::find_if(claims, &Claim::is_open);
  if (open == claims.end())
    return {"claim_not_judged", "too many runs have missed a bound or left it undecided"};
  return open->example ? Note(NoteCode::received(open->example->code), open->example->sentence)
                       : *open->why;
}

// A frontier is there to find broken values. So they count only if no value holds.
ExitCode judge_frontier(const Frontier& frontier, const Range& range, Result& result) {
  const Frontier::Value &lowest = frontier.values.at(range.low),
                        &highest = frontier.values.at(range.high);
  if (frontier.holds_between) {
    const std::string holds = range.text(*frontier.holds_between);
    result.headline = formatted("two frontiers: {} holds, and {} and {} break it; search each side",
                                holds, range.text(range.low), range.text(range.high));
    result.data.push_back({"holds_at", holds});
    return ExitCode::held;
  }
  if (lowest.standing == CellStanding::breaks && highest.standing == CellStanding::breaks &&
      !frontier.undecided) {
    result.headline = formatted("no frontier: both {} and {} break it", range.text(range.low),
                                range.text(range.high));
    const bool is_violated = lowest.totals.violated > 0 && highest.totals.violated > 0;
    return is_violated ? ExitCode::violated : ExitCode::too_slow;
  }
  if (!frontier.undecided) {
    if (!frontier.breaks)
      result.headline =
          formatted("no frontier: {} does not break it either", range.text(range.high));
    return ExitCode::held;
  }
  const std::string value = range.text(*frontier.undecided);
  result.warnings.push_back(
      why_undecided(frontier.values.at(*frontier.undecided)).labelled("inconclusive at " + value));
  result.data.push_back({"undecided_at", value});
  result.headline += frontier.breaks ? formatted("; {} is undecided", value)
                                     : formatted("no frontier is known: {} is undecided", value);
  return ExitCode::inconclusive;
}

ExitCode execute_frontier(const Arguments& arguments) {
  const ScenarioOptions options = scenario_options(arguments, arguments.text("FILE"));
  Range range = parse_range(arguments.text("--vary"));
  // The question replaces what the scenario expects.
  bool has_own_bounds = false;
  const auto load_at = [&](std::int64_t value) {
    std::vector<std::string> paths;
    const ScenarioOptions varied = with_varied(options, range.path, range.text(value));
    CellPlan cell = cell_of(varied, require_scenario(varied, &paths));
    has_own_bounds |= cell.scenario.expect && !cell.scenario.expect->bounds.empty();
    cell.scenario.expect.reset();
    range.path = paths.front();
    return cell;
  };
  const std::vector<CellPlan> ends{load_at(range.high), load_at(range.low)};
  const Scenario& highest = ends.front().scenario;
  if (!highest.all_have(Ability::simulated_capacity) &&
      (range.path.starts_with("workload.arrivals") || range.path == "workload.load"))
    throw unsuitable_scenario(why_load_is_fixed(highest));
  const auto cell_at = [&](std::int64_t value) {
    std::vector<CellPlan> sides = ends;
    sides.push_back(load_at(value));
    ask_of_cells(sides, arguments.text("--metrics"), options.require);
    share_defaults(sides);
    return sides.back();
  };
  FrontierQuestion question{cell_at,
                            range.low,
                            range.high,
                            parse_metrics(arguments.text("--metrics"), {&highest, 1}),
                            seeds_of(arguments, "1..20"),
                            may_miss_of(arguments)};
  for (const Requirement& each : parse_requirements("--require", options.require, {&highest, 1}))
    add_asked_metric(question.metrics, each.metric);
  const std::vector<std::string> shown = names_of_metrics(question.metrics);
  add_metrics(question.metrics, std::array{failed_metric.metric()});

  Study study(
      arguments, {&highest, 1},
      {{options.file}, "frontier", short_names({range.path}).front(), arguments.has("--plot")});
  const Frontier frontier = find_frontier(question, study.trials());
  const CellSpec first =
      frontier.values.empty() ? CellSpec{} : frontier.values.begin()->second.spec;
  Result result{
      .title = highest.name,
      .method = formatted("{}, seeds {}, 95 % intervals of {}", range.path, question.seeds.text(),
                          first.warmup               ? "the steady state"
                          : range.path == "duration" ? "the whole runs"
                                                     : span_text(first)),
      .tables = {value_table(frontier, range, question, shown.size())},
      .data = {{"path", range.path},
               {"seeds", question.seeds.text()},
               {"asked_metrics", json_cell(to_json(shown))}}};
  // A note that only some values have concerns a probe, and not the answer.
  std::ranges::copy_if(first.notes, std::back_inserter(result.warnings), [&](const Note& note) {
    return std::ranges::all_of(frontier.values, [&](const auto& each) {
      return std::ranges::contains(each.second.spec.notes, note.message, &Note::message);
    });
  });
  if (has_own_bounds && options.require.empty()) {
    result.warnings.push_back({"bounds_not_judged",
                               "only a violation counts here, and not the bounds of expect; give "
                               "them with --require",
                               "expect"});
  }
  if (frontier.breaks) explain_frontier(frontier, range, consent_arguments(arguments), result);
  const ExitCode code =
      is_cancelled() ? ExitCode::inconclusive : judge_frontier(frontier, range, result);
  return study.finish(result, code, result.tables.front(), "metrics", arguments.has("--plot"));
}

}  // namespace

CommandSpec frontier_spec() {
  return {
      "frontier", "Find the value of a setting at which a property or a requirement breaks",
      "Examples:\n"
      "  ballast frontier scenario.json --vary network.loss=0%:60% --seeds 1..50\n"
      "  ballast frontier scenario.json --vary faults.0.for=0s:500ms\n"
      "  ballast frontier scenario.json --vary nodes.endpoint.count=4:32 --require 'p99<=200ms'\n\n"
      "PATH is written as for --set. LOW and HIGH are durations, percentages, rates such as\n"
      "40/s, or whole numbers. Either end may be the one that breaks. A value holds if every\n"
      "seed does, and then three times as many fresh seeds. The answer is as precise as the runs\n"
      "allow. The exit code is 2 if an undecided value leaves the answer open, and 1 or 3 if no\n"
      "value is found that holds. `ballast describe metrics` lists the metrics.",
      with_study_options(
          {file_option,
           {"--vary", "PATH=LOW:HIGH", "The setting to vary, and its range", Occurs::once},
           require_option,
           {"--seeds", "A..B", "Seeds to run at each value; default 1..20"},
           may_miss_option,
           metrics_option,
           {"--plot", "", "Draw the metrics against the setting"},
           profile_option}),
      execute_frontier};
}

}  // namespace ballast
