#include "sim/command/present.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/fault/following.h"
#include "sim/measure/latency.h"
#include "sim/output/files/statistics.h"
#include "sim/output/files/summary.h"
#include "sim/output/findings.h"
#include "sim/output/requests.h"
#include "sim/output/tallies.h"

namespace ballast {
namespace {

// The text, unless there is nothing to count.
std::string if_any(std::uint64_t count, TextPattern<1> pattern) {
  return count == 0 ? "" : formatted(pattern, with_commas(count));
}

std::string node_summary(const Scenario& scenario) {
  std::vector<std::pair<std::string_view, std::uint64_t>> counts;  // by algorithm
  for (const NodeGroup& group : scenario.groups) {
    const auto same = std::ranges::find_if(
        counts, [&](const auto& each) { return each.first == group.algorithm->name; });
    (same == counts.end() ? counts.emplace_back(group.algorithm->name, 0) : *same).second +=
        group.count;
  }
  std::vector<std::string> parts;
  for (const auto& [algorithm, count] : counts)
    parts.push_back(formatted("{} {}", count, algorithm));
  if (scenario.client_count() > 0) parts.push_back(counted(scenario.client_count(), "client"));
  return joined(parts);
}

// Tells which nodes the sentences mean: "balancer n1, store n2..n4".
std::string group_legend(const Scenario& scenario) {
  std::vector<std::string> groups;
  std::uint32_t first = 1;
  for (const NodeGroup& group : scenario.groups) {
    groups.push_back(formatted("{} {}", visible(group.name), NodeId{first}));
    first += group.count;
    if (group.count > 1) groups.back() += formatted("..{}", NodeId{first - 1});
  }
  return groups.size() > 1 ? first_few(groups, 16) : "";
}

std::string activity(const RunOutcome& outcome) {
  const Counters& counters = outcome.counters;
  const auto some = [](std::uint64_t count, std::string_view noun, TextPattern<1> pattern) {
    return count == 0 ? "" : formatted(pattern, counted(count, noun));
  };
  return joined({some(outcome.activity.elections(), "election", "{}"),
                 some(outcome.activity.elections() == 0 ? outcome.activity.candidacies : 0,
                      "attempt", "no leader in {}"),
                 some(outcome.activity.decisions, "decision", "{}"),
                 if_any(outcome.activity.routed, "{} routed"),
                 some(counters.refused, "request", "{} refused for overload"),
                 counters.crashes == 1 ? "1 crash" : if_any(counters.crashes, "{} crashes"),
                 some(counters.records_lost, "record", "{} lost")});
}

std::string messages(const Counters& counters) {
  std::vector<std::string> reasons;
  constexpr auto names = enumerators(DropReason{});
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (counters.dropped[i] > 0)
      reasons.push_back(formatted("{} {}", with_commas(counters.dropped[i]), names[i]));
  }
  return formatted("{} sent, {} dropped{}{}{}", with_commas(counters.sent),
                   with_commas(counters.all_dropped()),
                   reasons.empty() ? "" : formatted(" ({})", joined(reasons)),
                   if_any(counters.duplicated, ", {} duplicated"),
                   if_any(counters.retransmitted, ", {} retransmitted by TCP"));
}

std::string faults(const RunOutcome& outcome, const NodeNames& names) {
  std::vector<std::string> shown;
  for (const FaultRecord& each : outcome.faults) {
    if (shown.size() == 4) break;
    shown.push_back(each.fired ? describe_fault(each.fault, names)
                               : formatted("{} never fired", name_of(each.fault.action)));
  }
  shown.push_back(if_any(outcome.faults.size() - shown.size(), "and {} more"));
  return outcome.faults.empty() ? "none" : joined(shown, "; ");
}

// With too few requests, a high percentile is only another name for the maximum.
std::string percentiles_text(const Requests& requests) {
  std::vector<std::string> parts;
  for (const auto& [name, fewest] :
       {std::pair("p50", 1u), {"p99", 100}, {"p999", 1000}, {"max", 1}}) {
    const ResultCell latency = latency_cell(requests, name);
    if (requests.count() >= fewest) parts.push_back(formatted("{} {}", name, latency.text));
  }
  return joined(parts);
}

std::string outcomes_text(const RunOutcome& outcome) {
  const auto& counts = outcome.operations;
  return formatted("{} ok{}{}{}{}", with_commas(counts.ok),
                   counts.fail == 0 ? "" : ", " + counted(counts.fail, "error"),
                   if_any(counts.info, ", {} unanswered"),
                   if_any(counts.open, ", {} open at the end"),
                   is_backlog(counts.open, counts.invoked)
                       ? formatted(" ({})", share_text(counts.open, counts.invoked))
                       : "");
}

void add_requests(const Scenario& scenario, const RunOutcome& outcome, const Requests& requests,
                  std::vector<ResultLine>& lines) {
  if (outcome.operations.invoked == 0) return;
  const std::string failed = share_text(requests.failed, requests.count());
  const std::string rate =
      fixed_point(static_cast<std::int64_t>((requests.throughput.milli() + 50) / 100), 1);
  if (scenario.measured_from() == Time{}) {
    lines.push_back(
        {"operations", formatted("{} failed: {}; {} ok/s", failed, outcomes_text(outcome), rate)});
  } else {
    lines.push_back({"operations", "in the whole run: " + outcomes_text(outcome)});
    if (requests.count() == 0) return;
    lines.push_back({"operations", formatted("from {} on: {} failed; {} ok/s",
                                             scenario.measured_from(), failed, rate)});
  }
  if (requests.count() == 0) return;
  lines.push_back({"latency", percentiles_text(requests)});
  if (requests.failed > 0 && requests.answered.count() > 0)
    lines.push_back({"latency", "of the successes: " + percentiles_text(requests.successes())});
  if (outcome.service.open_requests.failures == 0) return;
  lines.push_back(
      {"latency", formatted("the failures include {} still open at {}, which {}",
                            counted(outcome.service.open_requests.failures, "request"),
                            to_brief_text(outcome.service.measured_until),
                            outcome.service.open_requests.are_estimated ? "may never be answered"
                                                                        : "would fail later")});
}

// Whether a metric tells the reader of this run something. summary.json has it in any case.
bool is_eventful(const Metric& metric, const MetricValue& value, const RunOutcome& outcome) {
  if (!value.is_observed() || value.value == metric.calm_value) return false;
  const bool had_trouble = !outcome.faults.empty() || outcome.metrics.requests.failed > 0;
  return metric.shown == MetricShown::if_eventful ||
         (metric.shown == MetricShown::after_trouble && had_trouble);
}

std::string value_line(const Metric& metric, const MetricValue& value) {
  if (!value.is_observed())
    return formatted("{} was not observed: {}", metric.name, why_inexact(value));
  return joined({metric.name, value.is_exact() ? "" : "at least",
                 metric_words(metric.unit, value.value), metric.per},
                " ");
}

// The algorithms' own metrics come first. Those that were asked for and are not among the observed
// values of the service, such as a percentile, come last.
void add_values(const Scenario& scenario, const RunOutcome& outcome, std::span<const Metric> asked,
                std::vector<ResultLine>& lines) {
  const std::vector<Metric> known = metrics_for(scenario);
  for (const auto& [name, value] : outcome.metrics.others.all()) {
    const std::size_t index = index_of(known, name);
    if (index == known.size() || !value.is_observed()) continue;
    if (is_eventful(known[index], value, outcome) || index_of(asked, name) < asked.size())
      lines.push_back({"metrics", value_line(known[index], value)});
  }
  for (const Metric& each : asked) {
    if (index_of(known, each.name) < known.size() &&
        outcome.metrics.others.of(each.name).is_observed())
      continue;
    const MetricValue value = outcome.metrics.value(each);
    lines.push_back({"metrics", value_line(each, value)});
    if (!each.is_pooled() || !is_failed_latency(each.unit, value.value)) continue;
    const MetricValue beside = outcome.metrics.requests_of(each).successes().value(each);
    if (beside.is_observed())
      lines.back().text += formatted(" (ok: {})", metric_words(each.unit, beside.value));
  }
}

// Names the checks that had something to judge, and those that had not. Default checks are only
// counted, because most of them belong to other algorithms.
void add_checks(const Scenario& scenario, const RunOutcome& outcome,
                std::vector<ResultLine>& lines) {
  std::vector<std::string> checked, unchecked, explained;
  std::size_t usual = 0;
  for (const CheckTally& tally : outcome.checks) {
    if (tally.decided == 0 && tally.why_undecided) {
      explained.push_back(formatted("{}: {}", tally.property, tally.why_undecided->message));
    } else if (!scenario.check.selects_safety_checks() && find_check(tally.property) != nullptr) {
      usual += tally.decided > 0;
    } else {
      (tally.decided > 0 ? checked : unchecked).push_back(tally.property);
    }
  }
  if (usual > 0) checked.push_back(counted(usual, "safety check"));
  lines.push_back({"checked", joined(checked)});
  lines.push_back({"not checked", joined(unchecked)});
  for (const std::string& each : explained) lines.push_back({"not checked", each});
  std::ranges::move(tally_lines(outcome.programs.tallies), std::back_inserter(lines));
}

}  // namespace

std::string verdict_line(const Scenario& scenario, const RunOutcome& outcome,
                         const Painter& paint) {
  return result_text({.headline = run_headline(scenario, outcome), .verdict = outcome.verdict},
                     paint);
}

Result run_verdict(const Scenario& scenario, const RunOutcome& outcome, const Story* story) {
  Result result{.headline = run_headline(scenario, outcome),
                .verdict = outcome.verdict,
                .notes = notes_of(scenario, outcome)};
  // The headline has the first missed bound, or else the first reason.
  const bool has_bound = leads_with_missed_bound(outcome);
  for (std::size_t i = has_bound ? 1 : 0; i < outcome.expectation.missed.size(); ++i)
    result.explanation.push_back({"", outcome.expectation.missed[i].message});
  if (outcome.verdict == Verdict::inconclusive) {
    for (std::size_t i = has_bound ? 0 : 1; i < outcome.reasons.size(); ++i)
      result.explanation.push_back(
          {"", (i == 0 ? "inconclusive: " : "and ") + outcome.reasons[i].message});
  }
  if (story != nullptr) {
    for (const std::string& sentence : in_short(*story))
      result.explanation.push_back({"", sentence});
  }
  for (const Violation& each : outcome.violations) {
    if (!each.known_as.empty())
      result.explanation.push_back({"", set_aside_advice(each.known_as), /*is_verbatim=*/true});
  }
  return result;
}

std::vector<ResultLine> run_details(const Scenario& scenario, const RunOutcome& outcome,
                                    std::span<const Metric> asked) {
  std::vector<ResultLine> lines{
      {"ran", formatted("{}: {} simulated, {}", node_summary(scenario),
                        to_brief_text(outcome.ended), counted(outcome.counters.events, "event"))},
      {"nodes", group_legend(scenario)},
      {"happened", activity(outcome)},
      {"messages", messages(outcome.counters)},
      {"faults", faults(outcome, scenario.node_names())}};
  if (!scenario.has_template()) add_requests(scenario, outcome, outcome.metrics.requests, lines);
  if (outcome.statistics) {
    for (const std::string& each : to_text(*outcome.statistics))
      lines.push_back({"statistics", each});
  }
  if (outcome.healing.recovery_time)
    lines.push_back({"recovery", rounded(*outcome.healing.recovery_time) +
                                     " from healing to the first answer"});
  add_values(scenario, outcome, asked, lines);
  for (const Note& each : findings_of(scenario, outcome))
    lines.push_back({"findings", visible(each.message) + "."});
  add_checks(scenario, outcome, lines);
  return lines;
}

}  // namespace ballast
