#include "algorithms/monitoring/config.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast::monitoring {

namespace {

using Words = std::vector<std::string_view>;

// Returns an empty string if the word is known.
std::string unless_known(const char* option, std::string_view word, const Words& known) {
  if (std::count(known.begin(), known.end(), word) > 0) return {};
  return option + (" names " + in_quotes(word)) +
         (known.empty() ? ", but the scenario has none" : "; expected " + one_of(known));
}

bool selects_alerts(const Query& query) {
  return query.is_selector() && query.root.matchers[0].label != metric_label;
}

std::string find_targets(MonitorConfig& config, const Peers& peers) {
  Words groups;
  config.scraped.clear();
  for (const PeerGroup& group : peers.groups) {
    groups.push_back(group.name);
    const bool usual = !group.options<MonitorConfig>() && !group.options<PagerConfig>();
    const bool named = std::count(config.targets.begin(), config.targets.end(), group.name) > 0;
    if (!(config.targets.empty() ? usual : named)) continue;
    for (const NodeId node : group.nodes) {
      config.scraped.push_back(
          {node, Labels().with("job", group.name).with("instance", to_text(node))});
    }
  }
  for (const std::string& target : config.targets) {
    if (std::string why = unless_known("targets", target, groups); !why.empty()) return why;
  }
  for (const TargetLabels& extra : config.target_labels) {
    for (const NodeId node : extra.nodes) {
      const auto target = std::find_if(config.scraped.begin(), config.scraped.end(),
                                       [&](const auto& each) { return each.node == node; });
      if (target == config.scraped.end())
        return "target_labels names " + to_text(node) + ", which is not a target";
      target->labels = extra.labels.without().with(target->labels);
    }
  }
  return {};
}

}  // namespace

std::string Rule::problem() const {
  if (alert.empty() == record.empty()) return "a rule needs either \"alert\" or \"record\"";
  if (!is_name(alert + record)) return "the name of a rule consists of letters, digits, _ and :";
  if (alert.empty() && pending_for + keep_firing_for > 0_s)
    return "only an alert can have \"for\" or \"keep_firing_for\"";
  return {};
}

std::string Silence::problem() const {
  if (!selects_alerts(matchers)) return "matchers must look like \"{alertname='Down'}\"";
  return from < until ? "" : "\"until\" must be later than \"from\"";
}

std::string Inhibition::problem() const {
  if (selects_alerts(source) && selects_alerts(target)) return {};
  return "source and target must look like \"{alertname='Down'}\"";
}

std::string MonitorConfig::problem() const {
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const Rule& a = rules[i];
    for (const Rule& b : std::span(rules).first(i)) {
      if (a.alert == b.alert && a.record == b.record && a.labels == b.labels) {
        return "two rules are named " + in_quotes(a.alert + a.record) +
               "; give them different labels";
      }
      if (a.alert != b.alert && AlertName::of(a.alert).letters == AlertName::of(b.alert).letters) {
        return a.alert + " and " + b.alert + " must differ in their first 24 characters";
      }
    }
  }
  return {};
}

std::string MonitorConfig::connect(const Peers& peers) {
  if (targets != peers.own().options<MonitorConfig>()->targets)
    return "targets must be the same for all monitors of a group";
  if (std::string why = find_targets(*this, peers); !why.empty()) return why;
  monitors = peers.own().nodes;
  Words pagers;
  for (const PeerGroup& group : peers.groups) {
    const PagerConfig* options = group.options<PagerConfig>();
    if (options == nullptr) continue;
    pagers.push_back(group.name);
    if (!receiver.empty() && receiver != group.name) continue;
    pager = group.nodes.front();
    watchdog = options->watchdog;
    watchdog_route = {{}, 0_s, options->watchdog_timeout / 8, options->watchdog_timeout / 4};
    return {};
  }
  return receiver.empty() ? "" : unless_known("receiver", receiver, pagers);
}

std::string PagerConfig::connect(const Peers& peers) {
  if (peers.own().nodes.size() != 1) return "pager needs a count of 1";
  Words alerts;
  for (const PeerGroup& group : peers.groups) {
    const MonitorConfig* monitor = group.options<MonitorConfig>();
    if (monitor == nullptr) continue;
    for (const Rule& rule : monitor->rules) {
      if (!rule.alert.empty()) alerts.push_back(rule.alert);
    }
  }
  if (!watchdog.empty()) {
    if (std::string why = unless_known("watchdog", watchdog, alerts); !why.empty()) return why;
    std::replace(alerts.begin(), alerts.end(), std::string_view(watchdog), dead_mans_switch);
  }
  for (const Expectation& each : expect) {
    if (std::string why = unless_known("expect", each.alert, alerts); !why.empty()) return why;
    if (each.node > peers.groups.back().nodes.back())
      return "expect names " + to_text(each.node) + ", which is not a server";
  }
  return {};
}

}  // namespace ballast::monitoring
