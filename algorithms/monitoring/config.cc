#include "algorithms/monitoring/config.h"

#include <algorithm>

#include "algorithms/monitoring/exporter.h"
#include "algorithms/monitoring/sources.h"
#include "sim/base/text.h"

namespace ballast::monitoring {

namespace {

using Words = std::vector<std::string_view>;

bool among(const Words& words, std::string_view word) {
  return std::count(words.begin(), words.end(), word) > 0;
}

// Returns an empty string if the word is known.
std::string unless_known(const std::string& option, std::string_view word, const Words& known) {
  if (among(known, word)) return {};
  return option + (" names " + in_quotes(word)) +
         (known.empty() ? ", but the scenario has none" : suggestion(word, known));
}

std::string unless_labels(const std::string& option, const Names& names) {
  for (const std::string& name : names) {
    if (!is_label_name(name))
      return option + " holds " + in_quotes(name) + "; expected one label name, such as \"job\"";
  }
  return {};
}

bool reads_probes(const MonitorConfig& config) {
  for (const Rule& rule : config.all_rules()) {
    for (const std::span<const Matcher> selector : selectors_of(rule.expr.root)) {
      if (selector[0].label == metric_label && selector[0].value.starts_with(probe_prefix))
        return true;
    }
  }
  return false;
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
      config.scraped.push_back({node,
                                Labels().with("job", group.name).with("instance", to_text(node)),
                                group.algorithm->writes});
      if (!group.traits().election_timeout) continue;
      config.scraped.back().peers = group.nodes;
      std::erase(config.scraped.back().peers, node);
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
      target->labels = extra.labels.with(target->labels);
      if (!extra.labels["job"].empty())
        target->labels = target->labels.with("job", extra.labels["job"]);
    }
  }
  return {};
}

}  // namespace

std::string Route::problem() const {
  return group_by.size() == 1 && group_by[0] == all_labels ? ""
                                                           : unless_labels("group_by", group_by);
}

std::string TargetLabels::problem() const {
  if (labels.without({"instance"}) == labels) return {};
  return "the monitor sets instance and __name__ itself; choose another label";
}

std::string Silence::problem() const {
  if (!selects_alerts(matchers)) return "matchers must look like \"{alertname='Down'}\"";
  return from < until ? "" : "\"until\" must be later than \"from\"";
}

std::string Inhibition::problem() const {
  if (selects_alerts(source) && selects_alerts(target)) return unless_labels("equal", equal);
  return "source and target must look like \"{alertname='Down'}\"";
}

std::vector<PlannedRule> MonitorConfig::all_rules() const {
  std::vector<PlannedRule> all;
  for (std::size_t i = 0; i < metrics_like.size(); ++i) {
    if (std::ranges::count(std::span(metrics_like).first(i), metrics_like[i]) > 0) continue;
    for (const Rule& rule : names_of(metrics_like[i]).rules)
      all.push_back({rule, Origin::metrics_like, i});
  }
  for (std::size_t i = 0; i < metric_names.rules.size(); ++i)
    all.push_back({metric_names.rules[i], Origin::metric_names, i});
  for (std::size_t i = 0; i < rules.size(); ++i) all.push_back({rules[i], Origin::rules, i});
  for (std::size_t i = 0; i < rule_files.size(); ++i) {
    for (const RuleGroup& group : rule_files[i].groups) {
      for (const Rule& rule : group.rules) {
        all.push_back({rule, Origin::rule_files, i});
        all.back().labels = group.labels.with(rule.labels);
      }
    }
  }
  return all;
}

std::string MonitorConfig::connect(const Peers& peers) {
  if (std::string why = find_targets(*this, peers); !why.empty()) return why;
  monitors = peers.own().nodes;
  plan = std::make_shared<const std::vector<PlannedRule>>(Sources(*this, peers).rules);
  // A target answers all monitors with one exporter.
  probes_peers = reads_probes(*this) || std::ranges::any_of(peers.groups, [](const auto& group) {
                   const auto* monitor = group.template options<MonitorConfig>();
                   return monitor != nullptr && reads_probes(*monitor);
                 });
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

std::string PagerConfig::group_problem(const Peers& peers) const {
  return peers.own().nodes.size() == 1 ? "" : "pager needs a count of 1";
}

std::string PagerConfig::connect(const Peers& peers) {
  Names names;
  for (const PeerGroup& group : peers.groups) {
    const MonitorConfig* monitor = group.options<MonitorConfig>();
    if (monitor == nullptr) continue;
    for (const Rule& rule : monitor->all_rules()) {
      if (!rule.alert.empty()) names.push_back(rule.alert);
    }
  }
  Words alerts(names.begin(), names.end());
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

std::vector<TimeoutOption> MonitorConfig::timeouts(const Peers&) const {
  std::vector<NodeId> exporters;
  for (const Target& target : scraped) exporters.push_back(target.node);
  std::vector<TimeoutOption> all{
      {.option = scrape_timeout <= interval / 2 ? "scrape_timeout" : "interval",
       .shortest_wait = std::min(scrape_timeout, interval / 2),
       .path = {monitors, exporters, monitors}}};
  // A monitor pages too unless it hears in time that the pager has acknowledged another's page.
  if (pager && monitors.size() > 1) {
    all.push_back({.option = "peer_timeout",
                   .shortest_wait = peer_timeout,
                   .path = {monitors, {pager}, monitors, monitors}});
  }
  return all;
}

}  // namespace ballast::monitoring
