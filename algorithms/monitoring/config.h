// The options of monitors and pagers. Rules and notifications have the names and defaults of
// Prometheus and Alertmanager.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "algorithms/monitoring/facts.h"
#include "algorithms/monitoring/rules.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::monitoring {

struct Silence {
  Query matchers;
  Time from;
  Time until;
  std::string problem() const;
  static constexpr std::string_view name = "silence";
  static constexpr auto fields =
      Fields{field("matchers", &Silence::matchers, "The muted alerts, such as \"{instance='n2'}\".")
                 .needed(),
             field("from", &Silence::from, "The start, on the monitor's clock."),
             field("until", &Silence::until, "The end, on the monitor's clock.").needed()};
};

struct Inhibition {
  Query source;
  Query target;
  Names equal;
  std::string problem() const;
  static constexpr std::string_view name = "inhibit_rule";
  static constexpr auto fields =
      Fields{field("source", &Inhibition::source,
                   "The alerts that mute others, such as \"{severity='page'}\".")
                 .needed(),
             field("target", &Inhibition::target, "The muted alerts.").needed(),
             field("equal", &Inhibition::equal, "The labels in which both must agree.")};
};

// Stands for all labels in group_by.
constexpr std::string_view all_labels = "...";

struct Route {
  Names group_by = Names(1, "alertname");
  Period group_wait = 30_s;
  Period group_interval = 300_s;
  Period repeat_interval = 14'400_s;
  std::string problem() const;
  static constexpr std::string_view name = "route";
  static constexpr auto fields =
      Fields{field("group_by", &Route::group_by,
                   "Alerts that agree in these labels share a page; [\"...\"] means all labels."),
             period("group_wait", &Route::group_wait,
                    "The wait before a group's first page, as in 30s.", 0_s),
             period("group_interval", &Route::group_interval,
                    "The wait before a page about changes, as in 5m."),
             period("repeat_interval", &Route::repeat_interval,
                    "The wait before an unchanged page, as in 1d.")};
};

struct TargetLabels {
  std::vector<NodeId> nodes;
  Labels labels;
  std::string problem() const;
  static constexpr std::string_view name = "target_labels";
  static constexpr auto fields =
      Fields{field("nodes", &TargetLabels::nodes, "The numbers of some targets.").needed(),
             field("labels", &TargetLabels::labels, "Labels for all their series.").needed()};
};

struct Expectation {
  FaultClass fault = FaultClass::crash;
  NodeId node;
  std::string alert;
  Duration within = 120_s;
  bool once = true;
  static constexpr std::string_view name = "expectation";
  static constexpr auto fields =
      Fields{field("fault", &Expectation::fault, "Selects the first fault of this class.").needed(),
             field("node", &Expectation::node, "The server that the fault hits; 0 for any."),
             field("alert", &Expectation::alert, "The alert that must be paged.").needed(),
             period("within", &Expectation::within, "The longest time from the fault to the page."),
             field("once", &Expectation::once, "Forbids a second page that announces it as new.")};
};

// The alert that a pager raises when its watchdog alert stops.
constexpr std::string_view dead_mans_switch = "DeadMansSwitch";

struct PagerConfig : AlgorithmConfig {
  std::string watchdog;
  Duration watchdog_timeout = 300_s;
  std::vector<Expectation> expect;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;

  static constexpr std::string_view name = "pager";
  static constexpr auto fields = Fields{
      field("watchdog", &PagerConfig::watchdog,
            "An alert that always fires. The pager raises DeadMansSwitch when it stops.")
          .group_wide(),
      period("watchdog_timeout", &PagerConfig::watchdog_timeout,
             "How long the watchdog alert may stay away.")
          .group_wide()
          .only_if([](auto& c) { return !c.watchdog.empty(); }, "no watchdog is named"),
      field("expect", &PagerConfig::expect, "The pages that the check fault_alerted demands.")};
};

// The option from which a rule comes.
enum class Origin : std::uint8_t { metrics_like, metric_names, rules, rule_files };

struct PlannedRule : Rule {
  Origin origin = Origin::rules;
  std::size_t index = 0;  // within that option: of the product, the name, the rule or the file
  bool is_left_out = false;
};

struct MonitorConfig : AlgorithmConfig {
  Names targets;
  std::vector<TargetLabels> target_labels;
  Duration interval = 60_s;
  static constexpr Duration usual_scrape_timeout = 10_s;
  Duration scrape_timeout = usual_scrape_timeout;
  Dialect dialect = Dialect::v3;
  std::vector<Rule> rules;
  std::vector<RuleFile> rule_files;
  std::vector<MetricsLike> metrics_like;
  MetricNames metric_names;
  std::string receiver;
  Route route;
  std::vector<Silence> silences;
  std::vector<Inhibition> inhibit_rules;
  Duration peer_timeout = 15_s;
  Duration retry_interval = 10_s;
  MutantOption<struct MonitorBugTag> bug;

  // Set by connect().
  struct Target {
    NodeId node;
    Labels labels;
    bool writes = false;  // its algorithm has a journal
    // The other targets of its group, if that elects a leader.
    std::vector<NodeId> peers = {};
  };
  std::vector<Target> scraped;
  std::shared_ptr<const std::vector<PlannedRule>> plan;
  bool probes_peers = false;  // a rule of some monitor reads the results
  std::vector<NodeId> monitors;
  NodeId pager;  // none if the scenario has no pager
  std::string watchdog;
  Route watchdog_route;

  // The rules of the maps, of `rules` and of the files, in this order. None is left out.
  std::vector<PlannedRule> all_rules() const;
  // Returns why a query cannot be evaluated, or an empty string.
  std::string obstacle(const Query& query) const;

  std::string connect(const Peers& peers) override;
  void notes(const Peers& peers, Notes notes) const override;
  std::unique_ptr<Process> sidecar(NodeId server) const override;  // the exporter
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "monitor";
  static constexpr std::string_view yaml_files = "rule_files";
  static constexpr Applies with_pager{&MonitorConfig::pager,
                                      "no group runs pager, so nothing is paged"};
  static constexpr auto fields = Fields{
      field("targets", &MonitorConfig::targets,
            "The groups to scrape; by default all but monitors and pagers.")
          .group_wide(),
      field("target_labels", &MonitorConfig::target_labels,
            "Further labels, such as a zone, or another job than the group's name."),
      period("interval", &MonitorConfig::interval, "The time between scrapes and evaluations."),
      period("scrape_timeout", &MonitorConfig::scrape_timeout,
             "The wait for a target; at most half of the interval is used.")
          .only_if(
              [](auto& c) {
                return std::min(c.scrape_timeout, usual_scrape_timeout) < c.interval / 2;
              },
              "a scrape waits for at most half of the interval"),
      field("dialect", &MonitorConfig::dialect, "The version of Prometheus that queries follow.")
          .under("Rules"),
      field("rules", &MonitorConfig::rules, "Alerting and recording rules, evaluated in order.")
          .under("Rules"),
      field("rule_files", &MonitorConfig::rule_files,
            "The names of Prometheus' rule files, in YAML, such as \"rules/*.yml\". Their rules "
            "follow \"rules\". Those that read nothing are listed and left out."),
      field("metrics_like", &MonitorConfig::metrics_like,
            "Also gives the metrics of Raft the names of etcd, or those of the balancer the names "
            "of HAProxy."),
      field("metric_names", &MonitorConfig::metric_names,
            "Gives metrics your names: {\"calls_total{code='200'}\": "
            "\"responses_total{outcome='ok'}\"}. Each value is a query."),
      field("receiver", &MonitorConfig::receiver, "The pager's group; by default the first one.")
          .under("Notifications"),
      field("route", &MonitorConfig::route, "How alerts are grouped into pages.")
          .under("Notifications")
          .applies(with_pager),
      field("silences", &MonitorConfig::silences, "Periods in which some alerts are muted.")
          .under("Notifications"),
      field("inhibit_rules", &MonitorConfig::inhibit_rules, "Alerts that mute other alerts.")
          .under("Notifications"),
      period("peer_timeout", &MonitorConfig::peer_timeout,
             "How long a monitor waits for each monitor before it.", 0_s)
          .under("Notifications")
          .only_if([](auto& c) { return c.monitors.size() != 1; },
                   "the group has only one monitor"),
      period("retry_interval", &MonitorConfig::retry_interval,
             "The longest wait before an unacknowledged page is sent again.")
          .under("Notifications")
          .applies(with_pager),
      field("bug", &MonitorConfig::bug, "Runs a mutant with this bug.")};
};

}  // namespace ballast::monitoring
