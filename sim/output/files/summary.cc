#include "sim/output/files/summary.h"

#include <charconv>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/base/wide.h"
#include "sim/measure/latency.h"
#include "sim/output/files/program_files.h"
#include "sim/output/files/statistics.h"
#include "sim/output/files/version.h"
#include "sim/output/findings.h"
#include "sim/output/outages.h"
#include "sim/output/requests.h"
#include "sim/output/result.h"
#include "sim/output/text/names.h"
#include "sim/output/tiers.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/programs.h"
#include "sim/stored/formats.h"

namespace ballast {
namespace {

void write_subjects(JsonWriter& w, const Names& names, const RunOutcome& outcome) {
  w.key("subjects").begin_object().member("time", outcome.subject_time().ns);
  if (outcome.evidence.event) w.member("event", outcome.evidence.event->name);
  write_json(w.key("values"), outcome.violations.front().values);
  w.key("requests").begin_array();
  for (const ClientOperation& each : outcome.evidence.requests) {
    w.begin_object().member("client", std::string_view(names.of(each.client)));
    w.member("f", name_of(each.operation)).member("key", each.key);
    w.member("value", each.operation == Operation::read ? each.result : each.value);
    w.member("time", each.invoked.ns).end_object();
  }
  w.end_array().end_object();
}

void write_violations(JsonWriter& w, const Names& names, const RunOutcome& outcome) {
  w.key("violations").begin_array();
  for (const Violation& violation : outcome.violations) {
    w.begin_object();
    w.member("property", std::string_view(violation.property));
    w.member("code", violation.code);
    if (!violation.promise.empty()) w.member("promise", violation.promise);
    if (!violation.known_as.empty()) w.member("known_as", violation.known_as);
    w.member("sentence", std::string_view(names.of(violation.sentence)));
    w.member("event", violation.event.value);
    w.member("time", violation.at.ns);
    w.key("node");
    violation.node ? w.value(std::string_view(names.of(violation.node))) : w.null();
    w.key("witnesses").begin_array();
    for (const EventId witness : violation.witnesses) w.value(witness.value);
    w.end_array();
    if (&violation == &outcome.violations.front()) write_subjects(w, names, outcome);
    w.end_object();
  }
  w.end_array();
}

void write_counts(JsonWriter& w, const RunOutcome& outcome) {
  const Counters& counters = outcome.counters;
  w.key("messages").begin_object();
  w.member("sent", counters.sent).member("received", counters.received);
  w.member("duplicated", counters.duplicated).member("retransmitted", counters.retransmitted);
  w.key("dropped").begin_object();
  constexpr auto reasons = enumerators(DropReason{});
  for (std::size_t i = 0; i < reasons.size(); ++i) w.member(reasons[i], counters.dropped[i]);
  w.end_object();
  // How often each kind of condition of a link acted on a message, if any did.
  w.key("conditions").begin_object();
  for (std::size_t i = 0; i < link_condition_kinds; ++i) {
    if (counters.conditions_acted[i] > 0) {
      w.member(link_condition_names[i], counters.conditions_acted[i]);
    }
  }
  w.end_object().end_object();
  w.key("nodes").begin_object();
  w.member("refused", counters.refused)
      .member("timers", counters.timers)
      .member("flushes", counters.flushes);
  w.member("records", counters.records).member("records_lost", counters.records_lost);
  w.member("facts", counters.facts).member("crashes", counters.crashes);
  w.member("restarts", counters.restarts).member("elections", outcome.activity.elections());
  w.member("decisions", outcome.activity.decisions).member("routed", outcome.activity.routed);
  w.end_object();
  w.key("fault_counts");
  write_json(w, counters.node_faults);
}

void write_operations(JsonWriter& w, const RunOutcome& outcome) {
  const Requests& requests = outcome.metrics.requests;
  w.key("operations").begin_object().key("failed_share");
  const std::string failed = share_decimal(requests.failed, requests.count());
  failed.empty() ? w.null() : w.raw(failed);
  w.member("invoked", outcome.operations.invoked)
      .member("ok", outcome.operations.ok)
      .member("fail", outcome.operations.fail);
  w.member("info", outcome.operations.info).member("open", outcome.operations.open);
  w.key("ok_per_second");
  w.raw(fixed_point(static_cast<std::int64_t>(outcome.metrics.requests.throughput.milli()), 3));
  w.end_object();
  w.key("latency_ns").begin_object();
  w.member("count", requests.count()).member("failed", requests.failed);
  for (const std::string_view name : {"mean", "p50", "p90", "p99", "p999", "max"})
    w.key(name).raw(latency_cell(requests, name).json);
  w.end_object();
}

void write_metrics(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome) {
  std::vector<std::string> limits, shares;
  w.key("metrics").begin_object();
  const std::vector<Metric> metrics = metrics_for(scenario);
  for (const Metric& metric : metrics) {
    const MetricValue value = outcome.metrics.value(metric);
    if (value.is_observed()) w.key(metric.key()).raw(metric_decimal(metric.unit, value.value));
    if (metric.is_pooled() && is_failed_latency(metric.unit, value.value)) {
      const Metric successes = metric.of_successes();
      const MetricValue beside = outcome.metrics.requests_of(metric).successes().value(metric);
      if (beside.is_observed() && index_of(metrics, successes.name) == metrics.size())
        w.member(successes.key(), beside.value);
    }
    if (value.kind == MetricValue::Kind::at_least) limits.push_back(metric.key());
    if (value.is_observed() && metric.unit == MetricUnit::share) shares.push_back(metric.key());
  }
  w.end_object();
  if (!shares.empty()) write_json(w.key("shares"), shares);
  if (!limits.empty()) write_json(w.key("lower_limits"), limits);
}

// Returns what the headline adds to its first word, so that it agrees with the exit code.
std::string expectation(const Scenario& scenario, const RunOutcome& outcome) {
  const Expectation& expected = outcome.expectation;
  if (outcome.exit_code() == ExitCode::diverged) return ", NOT DETERMINISTIC";
  if (!expected.verdict || outcome.exit_code() == ExitCode::interrupted) return {};
  if (outcome.exit_code() == ExitCode::too_slow && expected.as_expected)
    return formatted(", NOT AS EXPECTED: {} missed", counted(expected.missed.size(), "bound"));
  if (expected.as_expected) {
    const bool skips_bounds =
        scenario.expect && expected.values.size() < scenario.expect->bounds.size();
    return skips_bounds ? ", as expected but with no bound judged" : ", as expected";
  }
  const bool has_property = scenario.expect && scenario.expect->property;
  return formatted(", NOT AS EXPECTED: the scenario expects it to be {}{}", *expected.verdict,
                   has_property ? formatted(" ({})", visible(*scenario.expect->property)) : "");
}

void write_leader_change(JsonWriter& w, const RunOutcome& outcome) {
  if (!outcome.activity.leaders.longest_change()) {
    w.null();
    return;
  }
  w.begin_object().member("elected_ns", outcome.activity.leaders.longest_change()->elected.ns);
  w.member("followed_ns", outcome.activity.leaders.longest_change()->followed.ns);
  w.member("term", outcome.activity.leaders.longest_change()->term.value).end_object();
}

void write_faults(JsonWriter& w, const RunOutcome& outcome) {
  w.key("faults").begin_array();
  for (const FaultRecord& each : outcome.faults) {
    w.begin_object().member("fired", each.fired);
    if (each.outside_model) w.member("outside_model", true);
    if (!each.why_suppressed.empty()) w.member("why", std::string_view(each.why_suppressed));
    if (const std::optional<CommandResult>& result = each.command) {
      w.member("outcome", name_of(result->outcome));
      if (!result->reason.empty()) w.member("why", std::string_view(result->reason));
      if (result->took_effect_at) w.member("took_effect_at", result->took_effect_at->ns);
    }
    w.key("fault");
    write_json(w, each.fault);
    w.end_object();
  }
  w.end_array();
}

void write_outages(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome) {
  w.key("outages").begin_array();
  for (const OutageReport& each : explanation_of(outcome).outages) {
    if (!each.is_worth_reporting) continue;
    w.begin_object().member("of", to_text(each.requests, scenario));
    w.member("from", each.outage.from.ns).member("to", each.outage.to.ns);
    w.member("downtime_ns", each.outage.downtime().ns).member("failed", each.outage.failures);
    write_json(w.key("observed"), observations_on(each, scenario, outcome));
    w.key("causes").begin_array();
    for (const OutageCause& cause : each.causes)
      w.begin_object()
          .member("fault", cause.fault)
          .member("without_ns", cause.remaining_downtime.ns)
          .end_object();
    w.end_array().end_object();
  }
  w.end_array();
}

void write_request_tables(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome) {
  const ServiceReport& service = outcome.service;
  if (!service.tiers.empty())
    w.key("tiers").raw(list_cell(tier_table(service.tiers, service.asking_ns).rows).json);
  const NodeNames names = scenario.node_names();
  w.key("failures").raw(list_cell(failure_table(service.failures, names).rows).json);
  if (!service.phases.empty())
    w.key("phases").raw(list_cell(phase_table(service.phases).rows).json);
  const SlowRequests& slowest = explanation_of(outcome).slowest;
  if (slowest.count == 0) return;
  w.key("slowest").begin_object().member("count", slowest.count);
  w.member("mean_ns", slowest.mean_latency.ns);
  w.key("parts").raw(list_cell(slow_request_table(slowest, names).rows).json).end_object();
}

void write_goals_and_checks(JsonWriter& w, const RunOutcome& outcome) {
  w.key("coverage").begin_object();
  for (const GoalTally& goal : outcome.goals) {
    w.member(std::string(goal.algorithm) + "." + std::string(goal.goal), goal.count);
  }
  w.end_object();
  write_members(w, outcome.programs.tallies);
  w.key("checks").begin_object();
  for (const CheckTally& tally : outcome.checks) w.member(tally.property, tally.decided);
  w.end_object();
  w.key("undecided").begin_object();
  for (const CheckTally& tally : outcome.checks) {
    if (tally.why_undecided) write_json(w.key(tally.property), *tally.why_undecided);
  }
  w.end_object();
}

}  // namespace

bool leads_with_missed_bound(const RunOutcome& outcome) {
  return outcome.exit_code() == ExitCode::too_slow && outcome.violations.empty();
}

std::string run_headline(const Scenario& scenario, const RunOutcome& outcome) {
  const std::string failures = largest_failure_text(outcome.service.failures);
  if (leads_with_missed_bound(outcome)) {
    return formatted("{}  {}", missed_word,
                     joined({outcome.expectation.missed.front().message, failures}, "; "));
  }
  const std::string word = upper(name_of(outcome.verdict));
  if (!outcome.violations.empty()) {
    const Violation& first = outcome.violations.front();
    return formatted("{}  {} at {}{}{}", word, first.property, to_brief_text(first.at),
                     first.witnesses.empty() ? "" : ", event " + with_commas(first.event.value),
                     expectation(scenario, outcome));
  }
  const std::optional<Note> impact = impact_of(scenario, outcome);
  const bool are_all_idle = outcome.idle_faults > 0 && outcome.idle_faults == outcome.faults.size();
  // "Safe" must not be the first thing that one reads of a service that has mostly failed.
  const Requests& requests = outcome.metrics.requests;
  if (outcome.verdict == Verdict::held && 2 * requests.failed > requests.count()) {
    const std::string lead =
        formatted("{} of the requests failed", share_text(requests.failed, requests.count()));
    return formatted("{}{}: {}", word, expectation(scenario, outcome),
                     joined({lead, impact ? impact->message : "", failures}, "; "));
  }
  const std::string reservation = outcome.verdict == Verdict::inconclusive
                                      ? outcome.reasons.front().message
                                  : impact       ? "safe, but " + impact->message
                                  : are_all_idle ? "safe, but no fault met a request"
                                                 : "";
  return joined({word + expectation(scenario, outcome), joined({reservation, failures}, "; ")},
                ": ");
}

void write_prefixes(JsonWriter& w, PrefixHashes prefixes, std::size_t most) {
  while (prefixes.hashes.size() > most) {
    std::vector<std::uint64_t> half;
    for (std::size_t i = 1; i < prefixes.hashes.size(); i += 2) half.push_back(prefixes.hashes[i]);
    prefixes = {prefixes.interval * 2, std::move(half)};
  }
  w.begin_object().member("interval", prefixes.interval).key("hashes").begin_array();
  for (const std::uint64_t hash : prefixes.hashes) w.value(std::string_view(to_hex(hash)));
  w.end_array().end_object();
}

std::optional<std::uint64_t> parse_hex(std::string_view text) {
  std::uint64_t word = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, word, 16);
  if (text.size() != 16 || parsed.ptr != end || parsed.ec != std::errc{}) return std::nullopt;
  return word;
}

std::optional<PrefixHashes> read_prefixes(const Value* prefixes) {
  if (prefixes == nullptr) return std::nullopt;
  const Value* interval = prefixes->find("interval");
  const Value* hashes = prefixes->find("hashes");
  if (interval == nullptr || hashes == nullptr) return std::nullopt;
  PrefixHashes out;
  const char* end = interval->text.data() + interval->text.size();
  const auto parsed = std::from_chars(interval->text.data(), end, out.interval);
  if (parsed.ptr != end || parsed.ec != std::errc{} || out.interval == 0) return std::nullopt;
  for (const Value& each : hashes->children) {
    const std::optional<std::uint64_t> hash = parse_hex(each.text);
    if (!hash) return std::nullopt;
    out.hashes.push_back(*hash);
  }
  return out;
}

std::string summary_json(const Scenario& scenario, const RunOutcome& outcome,
                         const TraceSink* trace) {
  const Names names(scenario);
  std::string out;
  JsonWriter w(out, JsonWriter::Style::indented);
  w.begin_object().member("format", present_formats.run).member("tool", tool_version());
  w.member("scenario", std::string_view(scenario.name)).member("seed", scenario.seed);
  w.member("verdict", name_of(outcome.verdict));
  w.member("exit_code", static_cast<std::uint64_t>(outcome.exit_code()));
  w.member("headline", run_headline(scenario, outcome));
  const std::optional<Note> impact = impact_of(scenario, outcome);
  if (impact) write_json(w.key("impact"), impact);
  if (outcome.service.ends_in_outage) write_json(w.key("final_outage"), impact);
  w.key("expected");
  outcome.expectation.verdict ? w.value(name_of(*outcome.expectation.verdict)) : w.null();
  w.member("as_expected",
           outcome.expectation.as_expected && outcome.exit_code() != ExitCode::too_slow);
  if (!outcome.expectation.missed.empty()) write_json(w.key("missed"), outcome.expectation.missed);
  w.member("fingerprint", std::string_view(to_hex(outcome.fingerprint)));
  write_program_identity(w, scenario, outcome);
  w.key("reasons");
  write_json(w, outcome.reasons);
  w.key("notes");
  write_json(w, notes_of(scenario, outcome));
  write_json(w.key("findings"), findings_of(scenario, outcome));
  write_request_tables(w, scenario, outcome);
  w.key("recovery_ns");
  outcome.healing.recovery_time ? w.value(outcome.healing.recovery_time->ns) : w.null();
  w.key("leader_change");
  write_leader_change(w, outcome);
  w.key("leader_since");
  outcome.activity.leader_since() ? w.value(outcome.activity.leader_since()->ns) : w.null();
  write_violations(w, names, outcome);
  w.member("time", outcome.ended.ns).member("events", outcome.counters.events);
  write_counts(w, outcome);
  write_operations(w, outcome);
  if (outcome.statistics) {
    w.key("statistics");
    write_json(w, *outcome.statistics);
  }
  write_metrics(w, scenario, outcome);
  w.member("round_trip_ns", round_trip(scenario).ns);
  w.member("workload_start", outcome.workload_start.ns);
  w.member("measured_until", outcome.service.measured_until.ns);
  w.key("open_requests").begin_object();
  w.member("good", static_cast<std::uint64_t>(outcome.service.open_requests.availability.good));
  w.member("all", static_cast<std::uint64_t>(outcome.service.open_requests.availability.all))
      .end_object();
  write_outages(w, scenario, outcome);
  write_faults(w, outcome);
  write_goals_and_checks(w, outcome);
  if (trace != nullptr) {
    w.key("trace").begin_object().member("level", name_of(trace->level()));
    w.member("records", trace->records() - trace->left_out());
    w.member("left_out", trace->left_out()).end_object();
  }
  w.key("prefixes");
  write_prefixes(w, outcome.prefixes, 64);
  w.end_object();
  return out + "\n";
}

}  // namespace ballast
