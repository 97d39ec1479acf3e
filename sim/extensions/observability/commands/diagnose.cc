// `ballast diagnose`: ranks the likely causes of an incident, and confirms them with reruns.
#include <algorithm>

#include "sim/base/invocation.h"
#include "sim/base/parse.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/cli/commands.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/extensions/observability/commands/critical_path.h"
#include "sim/extensions/observability/diagnosis/collector.h"
#include "sim/extensions/observability/diagnosis/overload.h"
#include "sim/extensions/observability/diagnosis/reruns.h"
#include "sim/output/requests.h"
#include "sim/replay/commands/rerun.h"
#include "sim/trials/interval.h"

namespace ballast::diagnosis {
namespace {

std::string hundredths(std::uint64_t part, std::uint64_t whole) {
  return fixed_point(static_cast<std::int64_t>((part * 100 + whole / 2) / whole), 2);
}

ResultTable metric_table(const Telemetry& telemetry) {
  ResultTable table{"metrics"};
  for (const Metric& metric : telemetry.metrics) {
    std::vector<std::string> points;
    for (const Point& point : metric.points)
      points.push_back(formatted("[{},{},{}]", point.interval, point.count, point.sum));
    table.rows.push_back({{"signal", name_of(metric.signal)},
                          {"place", telemetry.name(telemetry.place_of(metric.node))},
                          {"points", json_cell(formatted("[{}]", joined(points, ",")))}});
    if (metric.peer)
      table.rows.back().emplace_back("peer", telemetry.name(telemetry.place_of(metric.peer)));
  }
  return table;
}

struct Report {
  const Telemetry& telemetry;
  Objective objective;
  std::vector<Incident> incidents = {};
  const Incident* incident = nullptr;
  Ranking ranking = {};
  Overload overload = {};
  std::optional<Confirmation> reruns = {};
  bool has_window = false;  // --from or --until

  std::size_t candidates() const { return telemetry.network() + 1; }

  bool has_tests() const { return reruns && !reruns->tests.empty(); }

  bool has_test(bool FaultTest::* role) const {
    return reruns && std::ranges::any_of(reruns->tests, role);
  }

  // The places that the diagnosis commits to.
  std::vector<Place> named() const {
    std::vector<Place> places;
    if (has_test(&FaultTest::confirmed)) {
      for (const FaultTest& test : reruns->tests) {
        for (const Place place : test.places) {
          if (test.confirmed && !std::ranges::count(places, place)) places.push_back(place);
        }
      }
      return places;
    }
    if (has_test(&FaultTest::is_condition)) return {telemetry.clients()};
    for (std::size_t i = 0; i < ranking.likely; ++i) places.push_back(ranking.suspects[i].place);
    std::sort(places.begin(), places.end());
    // Nodes that share a load saturate one after the other, and the first is no more to blame. A
    // saturated resource also decides between suspects of which none stands out.
    for (const Saturation& each : overload.saturated) {
      if (ranking.suspects.empty() || !std::ranges::count(each.places, ranking.suspects[0].place))
        continue;
      if (each.signal == ranking.leading_signal && std::ranges::includes(each.places, places))
        places = each.places;
    }
    // The telemetry stands only if the reruns have cleared all faults, and it points elsewhere.
    const auto leaves_doubt = [&](const FaultTest& test) {
      return test.with > 2 * test.without ||
             std::ranges::find_first_of(places, test.places) != places.end();
    };
    return reruns && std::ranges::any_of(reruns->tests, leaves_doubt) ? std::vector<Place>()
                                                                      : places;
  }

  std::string verdict() const {
    if (incident == nullptr) return "no incident";
    return named().empty() ? "unknown" : has_test(&FaultTest::confirmed) ? "confirmed" : "likely";
  }

  // The things that made the incident worse than its trigger alone.
  std::vector<std::string> amplifiers() const {
    std::vector<std::string> all;
    for (const RetryStorm& storm : overload.storms) {
      all.push_back(formatted("a retry storm: {} sent {} retries beside {}",
                              places_text({storm.place}, telemetry), with_commas(storm.retries),
                              counted(storm.requests, "new request")));
    }
    for (std::size_t i = 0; reruns && i < reruns->tests.size(); ++i) {
      const FaultTest& test = reruns->tests[i];
      if (!test.is_amplifier) continue;
      all.push_back(formatted("{}; without it {} requests fail or come late instead of {}",
                              test.text, with_commas(test.bad_without),
                              with_commas(test.bad_with)));
    }
    return all;
  }

  std::string symptom() const {
    return incident->alert.empty() ? "breach the objective" : "page " + visible(incident->alert);
  }

  std::string sentence() const {
    if (incident == nullptr) {
      if (has_window) return "no breach and no page began in the selected time";
      if (telemetry.requests.empty()) return "no client began a request, and no alert was paged";
      return "the objective held, and no alert was paged; --latency sets a stricter limit";
    }
    if (verdict() == "likely") {
      const bool is_surge = ranking.has_surge && named() == std::vector{telemetry.clients()};
      return "the evidence points to " + places_text(named(), telemetry) +
             (is_surge ? ", who began more requests" : "");
    }
    if (!has_tests()) {
      return ranking.suspects.empty() ? "no metric is unusual at that time"
                                      : "the evidence is weak, or fits several suspects";
    }
    std::string text;
    int told = 0;
    for (const FaultTest& test : reruns->tests) {
      if (!test.confirmed) continue;
      if (++told > 2) return text + ". The reruns confirm further faults";
      text += (text.empty() ? "" : ". Also, ") + test.text +
              (test.alone ? "; with it alone " + with_commas(test.with)
                          : "; without it " + with_commas(test.without)) +
              " of " + counted(test.pairs, "run") + " " + symptom();
    }
    if (!text.empty()) return text;
    for (const FaultTest& test : reruns->tests) {
      if (test.with > 2 * test.without)
        return "the incident recurs too rarely to confirm a fault; raise --runs";
    }
    return "the reruns confirm no fault; the load, the configuration or chance may be the cause";
  }

  ResultCell places_cell(const std::vector<Place>& places) const {
    std::vector<std::string> names;
    for (const Place place : places) names.push_back(telemetry.name(place));
    return json_cell(to_json(names));
  }

  void add_objective(Result& result) const {
    result.data.emplace_back("objective", object_cell({{"share", to_text(objective.share)},
                                                       {"latency_ns", objective.latency}}));
    if (telemetry.requests.empty()) return;
    const std::string share =
        short_fixed_point(static_cast<std::int64_t>(objective.share.of(100'000'000)), 6);
    result.details.push_back(
        {"objective",
         formatted("{} % of the requests of every {} {} within {}{}", share,
                   rounded(telemetry.interval),
                   objective.is_for_streams ? "begin their answers" : "succeed",
                   rounded(objective.latency),
                   objective.is_for_streams ? ", and keep up the scenario's pace" : "")});
  }

  void add_incidents(Result& result) const {
    auto& rows = result.tables.emplace_back(ResultTable{"incidents"}).rows;
    for (const Incident& each : incidents) {
      rows.push_back({{"from_ns", each.from - Time{}},
                      {"until_ns", each.until - Time{}},
                      {"bad_requests", each.bad},
                      {"alert", each.alert},
                      {"diagnosed", &each == incident}});
    }
    if (incident == nullptr) return;
    if (incident->alert.empty()) {
      result.details.push_back(
          {"incident",
           formatted("{} failed or came late, from {} to {}", counted(incident->bad, "request"),
                     to_brief_text(incident->from), to_brief_text(incident->until))});
    }
    for (const Alert& alert : telemetry.alerts) {
      if (alert.at < incident->from || alert.at > incident->until) continue;
      result.details.push_back(
          {"page",
           formatted("{}{} at {}", visible(alert.name),
                     alert.instance ? " of " + telemetry.node_names.label(alert.instance) : "",
                     to_brief_text(alert.at))});
    }
  }

  void add_suspects(Result& result) const {
    auto& rows = result.tables.emplace_back(ResultTable{"suspects"}).rows;
    for (const Suspect& suspect : ranking.suspects) {
      if (rows.empty())
        result.details.push_back({"suspects", "with their scores, from telemetry alone:"});
      const std::string name = telemetry.name(suspect.place);
      std::string score = hundredths(static_cast<std::uint64_t>(suspect.score), 1000);
      std::vector<ResultRow> evidence;
      for (const Evidence& each : suspect.evidence) {
        evidence.push_back({{"signal", name_of(each.signal)},
                            {"from_ns", each.from - Time{}},
                            {"weight", number_cell(fixed_point(each.weight, 3))},
                            {"text", each.text}});
        if (rows.size() >= std::max<std::size_t>(5, ranking.likely)) continue;
        result.details.push_back(
            {formatted("{}. {}", rows.size() + 1, telemetry.label(suspect.place)),
             formatted("{} from {}: {}", std::exchange(score, "also"), to_brief_text(each.from),
                       each.text)});
      }
      rows.push_back({{"place", name},
                      {"score", number_cell(fixed_point(suspect.score, 3))},
                      {"evidence", list_cell(evidence)}});
    }
  }

  void add_reruns(Result& result) const {
    std::vector<ResultLine>& lines = result.details;
    lines.push_back(
        {"reruns", has_tests() ? formatted("that {} by {}, in pairs with the same random choices:",
                                           symptom(), to_brief_text(reruns->until))
                               : "none, because no fault had begun when the incident did"});
    auto& rows = result.tables.emplace_back(ResultTable{"reruns"}).rows;
    for (const FaultTest& test : reruns->tests) {
      const Interval interval = failure_probability(test.without, test.pairs);
      lines.push_back({test.confirmed      ? "cause"
                       : test.is_condition ? "condition"
                                           : "no proof",
                       test.text});
      lines.push_back(
          {"",
           formatted("{} of {} with it{}, {} of {} without (95 % interval: {} to {})", test.with,
                     test.pairs, test.alone ? " alone" : "", test.without, test.pairs,
                     percent(interval.low, Bound::lower), percent(interval.high, Bound::upper))});
      rows.push_back({{"fault", test.kind},
                      {"text", test.text},
                      {"places", places_cell(test.places)},
                      {"alone", test.alone},
                      {"pairs", test.pairs},
                      {"with", test.with},
                      {"without", test.without},
                      {"confirmed", test.confirmed},
                      {"condition", test.is_condition},
                      {"amplifier", test.is_amplifier}});
    }
    if (reruns->untested > 0)
      lines.push_back({"untested", counted(reruns->untested, "more fault")});
    if (reruns->later > 0) lines.push_back({"left out", counted(reruns->later, "later fault")});
    result.data.insert(result.data.end(), {{"untested_faults", std::uint64_t{reruns->untested}},
                                           {"later_faults", std::uint64_t{reruns->later}},
                                           {"reruns_until_ns", reruns->until - Time{}}});
  }

  void add_tiers(Result& result) const {
    if (telemetry.tiers.empty()) return;
    std::vector<std::string> tiers;
    for (const Place place : named()) {
      const std::string tier = telemetry.tier_of(place);
      if (!tier.empty() && std::ranges::count(tiers, tier) == 0) tiers.push_back(tier);
    }
    result.data.emplace_back("named_tiers", json_cell(to_json(tiers)));
    if (!tiers.empty())
      result.details.push_back({"tier", "the trouble began in " + visible(joined(tiers, " and "))});
  }

  Result to_result() const {
    Result result{.headline = formatted("{}  {}", upper(verdict()), sentence()),
                  .data = {{"verdict", verdict()},
                           {"sentence", sentence()},
                           {"named", places_cell(named())},
                           {"candidates", std::uint64_t{candidates()}},
                           {"interval_ns", telemetry.interval},
                           {"amplifiers", json_cell(to_json(amplifiers()))}}};
    add_objective(result);
    add_incidents(result);
    add_suspects(result);
    if (reruns) add_reruns(result);
    auto& rows = result.tables.emplace_back(ResultTable{"saturated"}).rows;
    for (const Saturation& each : overload.saturated) {
      rows.push_back(
          {{"resource", resource_of(each.signal)}, {"places", places_cell(each.places)}});
      result.details.push_back({"saturated", formatted("the {} of {}", resource_of(each.signal),
                                                       places_text(each.places, telemetry))});
    }
    for (const std::string& each : amplifiers()) result.details.push_back({"amplifier", each});
    add_tiers(result);
    return result;
  }
};

// Whether the run has an outage that ends. A backlog that keeps growing does not end.
bool has_outage(const Telemetry& telemetry, const Objective& usual) {
  const std::vector<Incident> incidents = find_incidents(telemetry, usual, {});
  return usual.is_missed_by(telemetry) && !incidents.empty() &&
         incidents.back().until < telemetry.end - telemetry.interval * 3;
}

// The objective of the scenario's job model, or a bound of its `expect` that the run misses, or the
// usual one. A bound that is missed all along would hide an outage.
Objective objective_of(const Scenario& scenario, const Telemetry& telemetry) {
  const Objective usual = Objective::usual(telemetry);
  if (scenario.workload && scenario.workload->jobs) {
    const ChosenJobModel& jobs = scenario.workload->jobs;
    if (const std::optional<Duration> limit = jobs->stream_objective())
      return {usual.share, *limit,
              saturating_add(Time{} + scenario.workload->earliest_start(), jobs->warmup_time()),
              true};
  }
  if (!scenario.expect || has_outage(telemetry, usual)) return usual;
  for (const Requirement& each : scenario.expect->bounds) {
    const std::optional<Ratio> share = percentile_of(each.metric.name);
    const bool is_limit = each.relation == Relation::at_most || each.relation == Relation::below;
    if (!is_limit || !share) continue;
    const Objective stated{*share, {static_cast<std::int64_t>(each.bound)}, usual.from};
    if (stated.latency.ns > 0 && stated.latency < usual.latency && stated.is_missed_by(telemetry))
      return stated;
  }
  return usual;
}

std::optional<Ratio> objective_share(const Arguments& arguments) {
  if (!arguments.has("--share")) return std::nullopt;
  const std::optional<Ratio> share = parse_ratio(arguments.text("--share")).value;
  if (!share || share->is_zero() || Ratio{1, 1} < *share) {
    reject_value("--share", arguments.text("--share"), "a share above 0 and up to 100%, as in 95%");
  }
  return *share;
}

// Returns a command for the same run, with those of the options that the user gave.
std::string command_for(std::string_view verb, const Arguments& arguments,
                        std::vector<std::string> options) {
  std::string command = own_command(verb) + shell_quoted(arguments.text("RUN"));
  options.push_back("--recordings");
  for (const std::string& option : options) {
    if (arguments.has(option)) command += " " + option + " " + shell_quoted(arguments.text(option));
  }
  return command + scenario_arguments({"", arguments.all("--set"), {}}) +
         consent_arguments(arguments);
}

std::vector<ResultLine> next_steps(const Report& report, const RunOutcome& outcome,
                                   const Arguments& arguments) {
  const bool observed = arguments.has("--observed");
  const std::string again =
      command_for("diagnose", arguments, {"--latency", "--share", "--runs", "--until"});
  std::vector<ResultLine> steps;
  if (report.incident != nullptr && report.incident != &report.incidents.back()) {
    const Time next = report.incident[1].from;
    steps = {{"later", "another incident begins at " + to_brief_text(next)},
             {"diagnose", formatted("{}{} --from {}", again, observed ? " --observed" : "",
                                    Duration{next.ns / 1000 * 1000})}};
  }
  if (!observed && !outcome.violations.empty()) {
    steps.push_back(
        {"violated", formatted("{} ended the run at {}", outcome.violations.front().property,
                               to_brief_text(outcome.ended))});
    if (!arguments.has("--set")) steps.push_back({"shrink", command_for("shrink", arguments, {})});
  }
  return steps;
}

ExitCode execute_diagnose(const Arguments& arguments) {
  if (arguments.has("--critical-path") || arguments.has("--request")) {
    for (const std::string option : {"--observed", "--latency", "--share", "--runs", "--metrics"}) {
      if (arguments.has(option))
        throw UsageError{ErrorCode::no_effect, option + " has no effect on a critical path"};
    }
    return show_critical_path(arguments);
  }
  const Format format = format_of(arguments);
  const std::optional<Ratio> share = objective_share(arguments);
  const std::optional<Duration> latency = arguments.duration("--latency", {1});
  const std::uint64_t pairs = arguments.number("--runs", 10, 100'000).value_or(40);
  const std::uint32_t jobs = jobs_of(arguments);
  if (arguments.has("--metrics") && format != Format::json)
    throw UsageError{ErrorCode::missing_argument, "--metrics needs --json"};
  Rerun rerun(arguments);
  Collector collector(rerun.scenario());
  const RunOutcome outcome = rerun.record(collector);
  collector.finish();
  const Telemetry& telemetry = collector.telemetry();
  if (rerun.from() > telemetry.end) {
    reject_value("--from", arguments.text("--from"),
                 "a time before the run's end at " + to_text(telemetry.end - Time{}));
  }

  Report report{telemetry, objective_of(rerun.scenario(), telemetry)};
  if (share) report.objective.share = *share;
  report.objective.from = std::max(report.objective.from, rerun.from());
  if (latency) report.objective = {report.objective.share, *latency, report.objective.from};
  report.has_window = arguments.has("--from") || arguments.has("--until");
  report.incidents = incidents_between(telemetry, report.objective, rerun.from(), rerun.until());
  report.incident = main_incident(report.incidents);
  if (report.incident != nullptr) {
    report.ranking = rank_suspects(telemetry, report.objective, *report.incident);
    report.overload = find_overload(telemetry, report.objective, *report.incident);
  }
  if (report.incident != nullptr && !arguments.has("--observed")) {
    catch_interrupts();
    WorkerPool pool(jobs_or_default(jobs, {&rerun.scenario(), 1}));
    const Question question{telemetry, report.objective, *report.incident, report.ranking};
    report.reruns = confirm(rerun.scenario(), outcome, question, pairs, pool);
  }

  Result result = report.to_result();
  result.title = rerun.scenario().name;
  result.method = formatted("seed {}", rerun.scenario().seed);
  result.next = next_steps(report, outcome, arguments);
  if (const Incident* incident = report.incident) {
    const FailureCounts failures = collector.failures_between(incident->from, incident->until);
    result.tables.push_back(
        failure_table(failure_rows(failures, rerun.scenario()), telemetry.node_names));
  }
  if (arguments.has("--metrics")) result.tables.push_back(metric_table(telemetry));
  return show_result(result, arguments,
                     report.verdict() == "unknown" ? ExitCode::inconclusive : ExitCode::held);
}

CommandSpec diagnose_spec() {
  return {"diagnose",
          "Find the cause of slow requests, failed requests or a page",
          "Examples:\n"
          "  ballast diagnose results/latest\n"
          "  ballast diagnose scenario.json@7 --observed --latency 200ms --share 95%\n"
          "  ballast diagnose scenarios/raft/slow_disk.json --critical-path\n\n"
          "Ranks suspects from the telemetry that operators have. Then takes each fault away and\n"
          "runs again with the same random choices. Exit code 2 if the cause stays unknown.",
          {rerun_option,
           set_option,
           {"--critical-path", "", "Show where the time of the slowest successful request went"},
           {"--request", "N", "Show the critical path of this request, counted from 0"},
           {"--observed", "", "Use only telemetry: no knowledge of the faults, and no reruns"},
           {"--latency", "TIME",
            "The objective's limit, as in 200ms; default from the scenario or the run"},
           {"--share", "SHARE", "The requests that must succeed within the limit; default 99%"},
           {"--runs", "N", "Reruns with each fault, and as many without it; default 40"},
           {"--from", "TIME", "Ignore symptoms and requests before this simulated time, as in 4s"},
           {"--until", "TIME", "Ignore those that begin after this simulated time, as in 5s"},
           {"--metrics", "", "Add the collected metrics to the JSON output"},
           recordings_option,
           program_option,
           allow_programs_option,
           jobs_option,
           color_option,
           json_option},
          execute_diagnose};
}

const RegisterCommand registered_diagnose{CommandGroup::replay, diagnose_spec};

}  // namespace
}  // namespace ballast::diagnosis
