#include "algorithms/monitoring/config.h"

#include <algorithm>

#include "algorithms/monitoring/exporter.h"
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

// A rule on a misspelt metric would never fire, and nothing would tell why.
void find_unknown_metrics(const Expression& e, const Words& known, Words& unknown) {
  for (const Expression& operand : e.operands) find_unknown_metrics(operand, known, unknown);
  for (const Matcher& m : e.matchers) {
    const std::string_view name = m.value;
    if (m.label != metric_label || m.negated || m.is_pattern || name.starts_with(state_prefix))
      continue;
    if (!among(known, name) && !among(unknown, name)) unknown.push_back(name);
  }
}

std::string check_metrics(const std::vector<Rule>& rules) {
  const Names exported = exported_metrics();
  Words known, unknown;
  for (const std::string& name : exported) known.push_back(name);
  for (const Rule& rule : rules) {
    if (!rule.record.empty() && !among(known, rule.record)) known.push_back(rule.record);
  }
  for (const Rule& rule : rules) find_unknown_metrics(rule.expr.root, known, unknown);
  if (unknown.empty()) return {};
  std::string names;
  for (const std::string_view name : unknown) names += in_quotes(name) + ", ";
  known.push_back("state_FIELD");
  return "the rules read " + names + "which no target exports and no rule records" +
         suggestion(unknown.size() == 1 ? unknown[0] : "", known);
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
      target->labels = extra.labels.with(target->labels);
    }
  }
  return {};
}

}  // namespace

void write_json(JsonWriter& w, const Period& length) { write_json(w, Duration(length)); }

bool read(const Value& v, Period& out, Reader& r, const Limits& limits) {
  Value plain{.kind = v.kind, .truth = v.truth, .text = v.text, .at = v.at};
  if (const std::optional<Duration> length = parse_period(v.text)) plain.text = to_text(*length);
  return read(plain, static_cast<Duration&>(out), r, limits);
}

TypeInfo make_type_info(Type<Period>, const Limits&) { return TypeInfo::of(TypeInfo::Kind::text); }

std::string Rule::problem() const {
  if (alert.empty() == record.empty()) return "a rule needs either \"alert\" or \"record\"";
  if (!is_name(alert + record)) return "the name of a rule consists of letters, digits, _ and :";
  if (alert.empty() && (pending_for + keep_firing_for > 0_s || annotations != Labels()))
    return "only an alert can have \"for\", \"keep_firing_for\" or \"annotations\"";
  for (const Labels::Label& label : labels.all()) {
    if (label.name == metric_label) return "a rule cannot set the label __name__";
    if (label.value.find("{{") != std::string_view::npos)
      return "the label " + in_quotes(label.name) + " holds a template; move it to \"annotations\"";
  }
  return {};
}

std::string Route::problem() const {
  return group_by.size() == 1 && group_by[0] == all_labels ? ""
                                                           : unless_labels("group_by", group_by);
}

std::string TargetLabels::problem() const {
  if (labels.without({"job", "instance"}) == labels) return {};
  return "the monitor sets job, instance and __name__ itself; choose another label";
}

std::string Silence::problem() const {
  if (!selects_alerts(matchers)) return "matchers must look like \"{alertname='Down'}\"";
  return from < until ? "" : "\"until\" must be later than \"from\"";
}

std::string Inhibition::problem() const {
  if (selects_alerts(source) && selects_alerts(target)) return unless_labels("equal", equal);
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
    }
  }
  return check_metrics(rules);
}

std::string MonitorConfig::connect(const Peers& peers) {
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
