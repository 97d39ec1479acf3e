// Finds the rules, silences and options of a monitor that can never act.
#include <algorithm>

#include "algorithms/monitoring/config.h"
#include "algorithms/monitoring/exporter.h"

namespace ballast::monitoring {
namespace {

// Whether the matchers on one label accept this value.
bool accept(std::span<const Matcher> matchers, std::string_view label, std::string_view value) {
  return std::all_of(matchers.begin(), matchers.end(),
                     [&](const Matcher& m) { return m.label != label || m.accepts(value); });
}

const AlgorithmInfo& algorithm_of(NodeId node, const Peers& peers) {
  return *std::find_if(peers.groups.begin(), peers.groups.end(), [&](const PeerGroup& group) {
            return node <= group.nodes.back();
          })->algorithm;
}

// The labels of a recorded series depend on the run, so only its name counts.
bool can_select(std::span<const Matcher> matchers, const MonitorConfig& config,
                const Peers& peers) {
  for (const Rule& rule : config.rules) {
    if (!rule.record.empty() && accept(matchers, metric_label, rule.record)) return true;
  }
  return std::any_of(config.scraped.begin(), config.scraped.end(), [&](const auto& target) {
    return can_export(algorithm_of(target.node, peers), target.labels, matchers);
  });
}

std::string selector_text(std::span<const Matcher> matchers) {
  std::string metric, labels;
  for (const Matcher& m : matchers) {
    if (m.label == metric_label && !m.negated && !m.is_pattern) {
      metric = m.value;
      continue;
    }
    const char* relation = m.is_pattern ? (m.negated ? "!~" : "=~") : (m.negated ? "!=" : "=");
    labels += (labels.empty() ? "" : ", ") + m.label + relation + in_quotes(m.value);
  }
  return labels.empty() ? metric : metric + "{" + labels + "}";
}

// Lists the gauges of the targets' state, if the selector asks for one.
std::string known_gauges(const std::string& selector, const MonitorConfig& config,
                         const Peers& peers) {
  if (!selector.starts_with(state_prefix)) return {};
  Names gauges;
  for (const MonitorConfig::Target& target : config.scraped) {
    for (const StateScalar& member : algorithm_of(target.node, peers).state_scalars()) {
      const std::string gauge = std::string(state_prefix) + std::string(member.name);
      if (std::count(gauges.begin(), gauges.end(), gauge) == 0) gauges.push_back(gauge);
    }
  }
  const std::vector<std::string_view> names(gauges.begin(), gauges.end());
  return names.empty() ? "" : "; the state of the targets is in " + one_of(names);
}

void note_selectors(const Expression& e, const std::string& setting, const MonitorConfig& config,
                    const Peers& peers, const Notes& notes) {
  for (const Expression& operand : e.operands)
    note_selectors(operand, setting, config, peers, notes);
  if (e.matchers.empty() || can_select(e.matchers, config, peers)) return;
  const std::string selector = selector_text(e.matchers);
  notes.add(setting, "reads " + selector + ", which no target exports" +
                         known_gauges(selector, config, peers));
}

}  // namespace

void MonitorConfig::notes(const Peers& peers, Notes notes) const {
  for (std::size_t i = 0; i < rules.size(); ++i) {
    note_selectors(rules[i].expr.root, "rules." + std::to_string(i) + ".expr", *this, peers, notes);
  }
  const auto note_alerts = [&](const std::string& setting, const Query& query) {
    for (const Rule& rule : rules) {
      if (!rule.alert.empty() && accept(query.root.matchers, "alertname", rule.alert)) return;
    }
    notes.add(setting, "has no effect: no rule raises an alert that " +
                           selector_text(query.root.matchers) + " selects");
  };
  for (std::size_t i = 0; i < silences.size(); ++i) {
    note_alerts("silences." + std::to_string(i), silences[i].matchers);
  }
  for (std::size_t i = 0; i < inhibit_rules.size(); ++i) {
    note_alerts("inhibit_rules." + std::to_string(i), inhibit_rules[i].source);
    note_alerts("inhibit_rules." + std::to_string(i), inhibit_rules[i].target);
  }
  if (std::min(scrape_timeout, MonitorConfig{}.scrape_timeout) >= interval / 2) {
    notes.unused({"scrape_timeout"}, "a scrape waits for at most half of the interval");
  }
  if (monitors.size() == 1) notes.unused({"peer_timeout"}, "the group has only one monitor");
  if (pager && rules.empty()) notes.add("rules", "is empty, so nothing is paged");
  if (!pager) notes.unused({"route", "retry_interval"}, "no group runs pager, so nothing is paged");
}

}  // namespace ballast::monitoring
