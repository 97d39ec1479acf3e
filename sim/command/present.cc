#include "sim/command/present.h"

#include <algorithm>
#include <utility>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/fault/act.h"
#include "sim/measure/latency.h"
#include "sim/output/files/invocation.h"
#include "sim/output/files/statistics.h"
#include "sim/output/files/summary.h"
#include "sim/output/text/json_text.h"
#include "sim/output/text/names.h"
#include "sim/run/cause.h"
#include "sim/run/figures.h"

namespace ballast {
namespace {

std::string upper(std::string_view word) {
  std::string text;
  for (const char c : word) text += static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return text;
}

std::string node_summary(const Scenario& scenario) {
  std::vector<std::pair<std::string_view, std::uint64_t>> counts;  // by algorithm
  for (const NodeGroup& group : scenario.groups) {
    const auto same = std::ranges::find_if(
        counts, [&](const auto& each) { return each.first == group.algorithm->name; });
    if (same == counts.end()) {
      counts.emplace_back(group.algorithm->name, group.count);
    } else {
      same->second += group.count;
    }
  }
  std::string text;
  for (const auto& [algorithm, count] : counts) {
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + std::string(algorithm);
  }
  if (scenario.client_count() > 0) text += ", " + counted(scenario.client_count(), "client");
  return text;
}

// Tells which nodes the sentences mean: "balancer n1, store n2..n4".
std::string group_legend(const Scenario& scenario) {
  constexpr std::size_t max_groups = 16;
  std::string text;
  std::uint32_t first = 1;
  for (std::size_t g = 0; g < std::min(scenario.groups.size(), max_groups); ++g) {
    const NodeGroup& group = scenario.groups[g];
    text += (g == 0 ? "" : ", ") + visible(group.name) + " " + to_text(NodeId{first});
    first += group.count;
    if (group.count > 1) text += ".." + to_text(NodeId{first - 1});
  }
  if (scenario.groups.size() <= max_groups) return text;
  return text + " and " + counted(scenario.groups.size() - max_groups, "more group");
}

// Like labelled(), but a long text continues on further lines.
std::string labelled_lines(std::string_view label, const std::string& text) {
  std::string first = labelled(label, "");
  first.pop_back();
  return wrap(first, text, first.size());
}

std::string activity(const RunOutcome& outcome) {
  std::string text;
  const auto add = [&](std::uint64_t n, const std::string& what) {
    if (n > 0) text += (text.empty() ? "" : ", ") + what;
  };
  add(outcome.elections, counted(outcome.elections, "election"));
  add(outcome.elections == 0 ? outcome.candidacies : 0,
      "no leader in " + counted(outcome.candidacies, "attempt"));
  add(outcome.decisions, counted(outcome.decisions, "decision"));
  add(outcome.routed, with_commas(outcome.routed) + " routed");
  add(outcome.counters.refused,
      counted(outcome.counters.refused, "request") + " refused for overload");
  add(outcome.counters.crashes, with_commas(outcome.counters.crashes) +
                                    (outcome.counters.crashes == 1 ? " crash" : " crashes"));
  add(outcome.counters.records_lost, counted(outcome.counters.records_lost, "record") + " lost");
  return text;
}

std::string messages(const RunOutcome& outcome) {
  const Counters& counters = outcome.counters;
  std::string text =
      with_commas(counters.sent) + " sent, " + with_commas(counters.all_dropped()) + " dropped";
  std::string reasons;
  constexpr auto names = enumerators(DropReason{});
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (counters.dropped[i] == 0) continue;
    reasons += (reasons.empty() ? "" : ", ") + with_commas(counters.dropped[i]) + " " +
               std::string(names[i]);
  }
  if (!reasons.empty()) text += " (" + reasons + ")";
  if (counters.duplicated > 0) text += ", " + with_commas(counters.duplicated) + " duplicated";
  return text;
}

// "crash of n2 at 3.000 s for 500ms". Names the nodes only if they are few.
std::string fault_words(const FiredFault& fired, const Names& names) {
  Fault fault = fired.fault;
  const std::string name(name_of(fault.action));
  if (!fired.fired) return name + " never fired";
  std::vector<std::vector<NodeId>> targets;
  for_each_selector(fault.action, [&](Selector& each) { targets.push_back(nodes_of(each)); });
  const bool are_few = targets.size() == 1 && !targets[0].empty() && targets[0].size() <= 3;
  const auto* crash = fault.action.get_if<Crash>();
  std::string place = are_few ? names.of(Sentence(" of {}", targets[0])) : "";
  if (const auto* link = fault.action.get_if<LinkDown>())
    place = " between " + in_quotes(link->between.at(0)) + " and " + in_quotes(link->between.at(1));
  return name + place + " at " + to_brief_text(fault.at) +
         (fault.lasts ? " for " + rounded(*fault.lasts) : "") +
         (crash != nullptr && crash->refuse ? ", refusing" : "");
}

std::string faults(const RunOutcome& outcome, const Names& names) {
  std::string text;
  std::size_t shown = 0;
  for (const FiredFault& each : outcome.faults) {
    if (++shown <= 4) text += (text.empty() ? "" : "; ") + fault_words(each, names);
  }
  if (shown > 4) text += "; and " + std::to_string(shown - 4) + " more";
  return text.empty() ? "none" : text;
}

std::string operations(const RunOutcome& outcome, const LatencyFigures& latency) {
  const std::uint64_t milli = outcome.throughput.milli();
  std::string text =
      share_text(latency.failed, latency.requests) + " failed: " + with_commas(outcome.ok) + " ok";
  if (outcome.fail > 0) text += ", " + with_commas(outcome.fail) + " refused";
  if (outcome.info > 0) text += ", " + with_commas(outcome.info) + " unanswered";
  if (outcome.open > 0) text += ", " + with_commas(outcome.open) + " open at the end";
  if (is_backlog(outcome.open, outcome.invoked))
    text += " (" + share_text(outcome.open, outcome.invoked) + ")";
  return text + "; " + fixed_point(static_cast<std::int64_t>((milli + 50) / 100), 1) + " ok/s";
}

std::string to_text(const LatencyFigures& latency) {
  return "p50 " + rounded(latency.p50) + ", p99 " + rounded(latency.p99) + ", p999 " +
         rounded(latency.p999) + ", max " + rounded(latency.max);
}

// The checks that had something to judge, and those that had not. Default checks are only counted,
// because most of them belong to other algorithms.
struct Judged {
  std::string something;
  std::string nothing;
  std::vector<std::string> explained;  // those of the others that say why
};
Judged judged(const Scenario& scenario, const RunOutcome& outcome) {
  const bool named = scenario.check.selects_safety_checks();
  const auto is_usual = [&](const CheckTally& tally) {
    return !named && std::any_of(checks().begin(), checks().end(), [&](const CheckInfo& check) {
      return check.name == tally.property;
    });
  };
  Judged text;
  std::size_t speaking = 0;
  for (const CheckTally& tally : outcome.checks) {
    if (tally.decided == 0 && !tally.why_undecided.empty()) {
      text.explained.push_back(tally.property + ": " + tally.why_undecided);
      continue;
    }
    if (is_usual(tally)) {
      speaking += tally.decided > 0;
      continue;
    }
    std::string& list = tally.decided > 0 ? text.something : text.nothing;
    list += (list.empty() ? "" : ", ") + tally.property;
  }
  if (speaking > 0) {
    text.something += (text.something.empty() ? "" : ", ") + std::to_string(speaking) +
                      (speaking == 1 ? " safety check" : " safety checks");
  }
  return text;
}

// Leaves out a zero, unless the scenario has a bound on that metric.
std::string measured(const Scenario& scenario, const Figures& figures) {
  const auto has_bound = [&](std::string_view name) {
    return scenario.expect && std::ranges::any_of(scenario.expect->bounds, [&](const auto& bound) {
             return bound.measure.name == name;
           });
  };
  std::string text;
  for (const auto& [info, value] : figures.all()) {
    if (value == 0 && !has_bound(info.name)) continue;
    text += labelled(text.empty() ? "measured" : "",
                     std::string(info.name) + " " + figure_words(info.unit, value) +
                         (info.per.empty() ? "" : " ") + std::string(info.per));
  }
  return text;
}

std::string findings(const RunOutcome& outcome) {
  std::string text;
  for (const std::string& each : outcome.findings) {
    text += labelled_lines(text.empty() ? "findings" : "", visible(each) + ".");
  }
  return text;
}

std::string expectation(const Scenario& scenario, const RunOutcome& outcome, const Painter& paint) {
  if (!scenario.expect) return {};
  if (outcome.as_expected && outcome.missed.empty()) return ", as expected";
  if (outcome.as_expected)
    return ", " + paint(Color::red,
                        "NOT AS EXPECTED: " + counted(outcome.missed.size(), "bound") + " missed");
  std::string wanted(name_of(scenario.expect->verdict));
  if (scenario.expect->property) wanted += " (" + visible(*scenario.expect->property) + ")";
  return ", " + paint(Color::red, "NOT AS EXPECTED: the scenario expects it to be " + wanted);
}

}  // namespace

std::string p99_of_successes(const Histogram& answered, const Histogram& failed) {
  if (answered.count() == 0 || failed.count() * 99 < answered.count()) return {};
  return "p99 of the successes: " + rounded(answered.quantile({99, 100}));
}

std::string aligned(const std::vector<std::vector<std::string>>& rows, bool last_is_text) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  if (last_is_text) widths.back() = 0;
  std::string text;
  for (const auto& row : rows) {
    std::string out = "  " + row[0] + std::string(widths[0] - row[0].size(), ' ');
    for (std::size_t i = 1; i < row.size(); ++i) {
      out += "  " + std::string(widths[i] - std::min(widths[i], row[i].size()), ' ') + row[i];
    }
    text += out.substr(0, out.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

std::string labelled(std::string_view label, const std::string& text) {
  std::string out = "  " + std::string(label);
  out.resize(2 + 13, ' ');
  return out + text + "\n";
}

std::string wrapped(std::string_view sentence) { return wrap("  ", sentence, 4); }

std::string verdict_line(const Scenario& scenario, const RunOutcome& outcome,
                         const Painter& paint) {
  const Color color = outcome.verdict == Verdict::held       ? Color::green
                      : outcome.verdict == Verdict::violated ? Color::red
                                                             : Color::yellow;
  std::string text = paint(color, upper(name_of(outcome.verdict)));
  if (!outcome.violations.empty()) {
    const Violation& first = outcome.violations.front();
    text += "  " + paint(Color::bold, first.property) + " at " + to_brief_text(first.at);
    if (!first.witnesses.empty()) text += ", event " + with_commas(first.event.value);
  }
  text += expectation(scenario, outcome, paint);
  if (outcome.verdict == Verdict::inconclusive) text += ": " + outcome.reasons.front();
  return text;
}

std::string present(const Scenario& scenario, const RunOutcome& outcome, const Story* story,
                    const Presentation& about, const Painter& paint) {
  std::string text;
  if (!about.quiet) {
    text += paint(Color::bold, visible(scenario.name)) + "  " +
            paint(Color::dim, visible(about.file) + ", seed " + std::to_string(scenario.seed)) +
            "\n";
    text += labelled_lines("ran", node_summary(scenario) + ": " + to_text(outcome.ended) +
                                      " simulated, " + counted(outcome.counters.events, "event"));
    if (scenario.groups.size() > 1) text += labelled_lines("nodes", group_legend(scenario));
    if (const std::string happened = activity(outcome); !happened.empty()) {
      text += labelled("happened", happened);
    }
    text += labelled("messages", messages(outcome));
    text += labelled_lines("faults", faults(outcome, Names(scenario)));
    const LatencyFigures latency = latency_figures(outcome.latencies, outcome.failures);
    if (outcome.invoked > 0) text += labelled("operations", operations(outcome, latency));
    if (latency.requests > 0) text += labelled("latency", to_text(latency));
    if (latency.failed > 0) text += labelled("", std::string(failures_count));
    if (const std::string p99 = p99_of_successes(outcome.latencies, outcome.failures); !p99.empty())
      text += labelled("", p99);
    if (const std::uint64_t ended = outcome.fail + outcome.info; latency.failed > ended) {
      text +=
          labelled("", "the failures include " + counted(latency.failed - ended, "open request") +
                           " older than the slowest answer");
    }
    if (outcome.statistics) {
      std::string_view label = "statistics";
      for (const std::string& each : to_text(*outcome.statistics)) {
        text += labelled_lines(std::exchange(label, ""), each);
      }
    }
    if (outcome.recovery) {
      text +=
          labelled("recovery", rounded(*outcome.recovery) + " from healing to the first answer");
    }
    text += measured(scenario, outcome.figures) + findings(outcome);
    const auto [something, nothing, explained] = judged(scenario, outcome);
    if (!something.empty()) text += labelled_lines("checked", something);
    if (!nothing.empty()) text += labelled_lines("not checked", nothing);
    for (const std::string& each : explained) text += labelled_lines("not checked", each);
  }
  text += verdict_line(scenario, outcome, paint) + "\n";
  if (outcome.verdict == Verdict::inconclusive) {
    for (std::size_t i = 1; i < outcome.reasons.size(); ++i) {
      text += wrapped("and " + outcome.reasons[i]);
    }
  }
  for (const std::string& missed : outcome.missed) text += wrapped(missed);
  for (const std::string& note : outcome.notes) text += wrapped("note: " + note);
  if (story != nullptr) {
    for (const std::string& sentence : in_short(*story)) text += wrapped(sentence);
    if (!about.results.empty()) text += labelled("story", visible(about.results) + "/violation.md");
  }
  text += labelled("fingerprint", to_hex(outcome.fingerprint));
  if (!about.results.empty()) text += labelled("results", visible(about.results));
  if (!about.results.empty()) text += labelled("page", visible(about.results) + "/report.html");
  if (!about.replay.empty()) text += labelled("replay", about.replay);
  if (story != nullptr && !is_meant_to_fail(scenario)) text += labelled("when fixed", about.fixed);
  if (!about.results.empty() && outcome.ok > 0)
    text += labelled("plot", plot_command(about.results));
  return text;
}

}  // namespace ballast
