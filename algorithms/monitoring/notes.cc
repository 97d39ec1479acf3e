// Finds the rules, silences and options of a monitor that can never act.
#include <algorithm>

#include "algorithms/monitoring/exporter.h"
#include "algorithms/monitoring/sources.h"
#include "sim/base/escape.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast::monitoring {
namespace {

std::string selector_text(std::span<const Matcher> matchers) {
  std::string metric, labels;
  for (const Matcher& m : matchers) {
    if (m.label == metric_label && m.is_equality()) {
      metric = m.value;
      continue;
    }
    const char* relation = m.pattern ? (m.negated ? "!~" : "=~") : (m.negated ? "!=" : "=");
    labels += (labels.empty() ? "" : ", ") + m.label + relation + in_quotes(m.value);
  }
  return labels.empty() ? metric : metric + "{" + labels + "}";
}

// Finds what is wrong with the rules, and words it.
class RuleNotes {
 public:
  RuleNotes(const MonitorConfig& config, const Sources& sources, const Notes& notes)
      : config_(config), sources_(sources), notes_(notes) {}

  void note_rule(const PlannedRule& rule) const {
    const bool is_of_file = rule.origin == Origin::rule_files;
    const std::string index = std::to_string(rule.index);
    const std::string setting = is_of_file                     ? "rule_files." + index
                                : rule.origin == Origin::rules ? "rules." + index + ".expr"
                                                               : "metric_names";
    const std::string subject = rule.origin == Origin::rules ? ""
                                : is_of_file ? "has the rule " + name_of_rule(rule) + ", which "
                                             : "has " + name_of_rule(rule) + ", which ";
    if (const std::string why = config_.obstacle(rule.expr); !why.empty())
      return notes_.add("rule_unsupported", setting, subject + "is left out: " + why);
    if (is_of_file && rule.is_left_out) return;
    for (const std::span<const Matcher> selector : selectors_of(rule.expr.root)) {
      if (sources_.can_select(selector)) continue;
      notes_.add("series_not_exported", setting,
                 subject + "reads " + selector_text(selector) + ", which no target exports" +
                     hint(selector));
    }
    if (const Expression* idle = lacks_second_sample(rule.expr.root)) {
      const Expression& range = idle->operands[0];
      const bool has_step = range.step > Duration{};
      notes_.add(
          "range_too_short", setting,
          formatted("{}takes {} over {}, which has one sample at most: the {} are {} apart{}",
                    subject, idle->word, range.range, has_step ? "steps" : "scrapes",
                    spacing_of(range),
                    has_step ? "" : "; set interval to that of your Prometheus"));
    }
    if (!rule.alert.empty() && rule.has_other_templates()) {
      notes_.add("template_not_expanded", setting,
                 subject + "keeps a template in a label as it is written; only " +
                     "{{ $labels.NAME }} is replaced");
    }
  }

  void note_file(std::size_t index) const {
    const RuleFile& file = config_.rule_files[index];
    const std::string setting = "rule_files." + std::to_string(index);
    const std::string subject = file.file.empty() ? "" : "(" + visible(file.file) + ") ";
    std::size_t count = 0;
    Names idle;
    std::string advice;
    for (const PlannedRule& rule : sources_.rules) {
      if (rule.origin != Origin::rule_files || rule.index != index) continue;
      ++count;
      if (!rule.is_left_out || !config_.obstacle(rule.expr).empty()) continue;
      idle.push_back(name_of_rule(rule));
      for (const std::span<const Matcher> selector : selectors_of(rule.expr.root)) {
        if (advice.empty()) advice = job_hint(selector);
      }
    }
    if (count == 0) notes_.add("no_rules", setting, subject + "has no rules");
    if (idle.size() == count && advice.empty()) advice = "; see metrics_like and metric_names";
    if (!idle.empty()) {
      std::string list;
      for (const std::string& name : idle) list += (list.empty() ? "" : ", ") + name;
      notes_.add("rules_without_metrics", setting,
                 subject + "leaves out " + std::to_string(idle.size()) + " of its " +
                     counted(count, "rule") + ", which read no metric of this scenario: " + list +
                     advice);
    }
    for (const RuleGroup& group : file.groups) {
      const bool has_own_interval = group.interval > 0_s && group.interval != config_.interval;
      if (!has_own_interval && group.query_offset == 0_s && group.limit == "0") continue;
      notes_.add("rule_group_options_ignored", setting,
                 subject + "has the group " + in_quotes(group.title) +
                     ", whose interval, query_offset and limit have no effect: all rules "
                     "are evaluated after each scrape");
    }
  }

  void note_product(std::size_t index) const {
    const auto is_used = [&](const PlannedRule& rule) {
      return rule.origin == Origin::metrics_like && rule.index == index && !rule.is_left_out;
    };
    if (std::ranges::any_of(sources_.rules, is_used)) return;
    notes_.no_effect("metrics_like." + std::to_string(index),
                     "etcd needs a target that runs raft, and haproxy a balancer");
  }

 private:
  static std::string name_of_rule(const Rule& rule) { return visible(rule.alert + rule.record); }

  // The time between two samples of a range selector or a subquery.
  Duration spacing_of(const Expression& range) const {
    return range.step > Duration{} ? range.step : config_.interval;
  }

  // Returns a call whose function needs two samples, and whose range never has them, or null.
  const Expression* lacks_second_sample(const Expression& e) const {
    constexpr std::string_view functions[] = {"rate",           "irate",   "increase",
                                              "delta",          "idelta",  "deriv",
                                              "predict_linear", "changes", "resets"};
    if (e.kind == Expression::Kind::function && std::ranges::contains(functions, e.word) &&
        e.operands[0].range <= spacing_of(e.operands[0]))
      return &e;
    for (const Expression& operand : e.operands) {
      if (const Expression* found = lacks_second_sample(operand)) return found;
    }
    return nullptr;
  }

  // Is empty unless the job alone keeps the selector from selecting.
  std::string job_hint(std::span<const Matcher> selector) const {
    std::vector<Matcher> job, others;
    for (const Matcher& m : selector) (m.label == "job" ? job : others).push_back(m);
    if (sources_.can_select(selector) || !sources_.can_select(others)) return {};
    return "; no such target has " + selector_text(job) +
           ", so rename its group or set job in target_labels";
  }

  std::string hint(std::span<const Matcher> selector) const {
    if (std::string job = job_hint(selector); !job.empty()) return job;
    const std::string& metric = selector[0].value;
    const bool is_gauge = metric.starts_with(state_prefix);
    const Names names = is_gauge ? sources_.state_gauges() : sources_.metric_names();
    const std::vector<std::string_view> known(names.begin(), names.end());
    if (is_gauge && !known.empty()) return "; the state of the targets is in " + one_of(known);
    const std::string_view meant = closest(metric, known);
    return meant.empty() || meant == metric ? "" : "; did you mean " + in_quotes(meant) + "?";
  }

  const MonitorConfig& config_;
  const Sources& sources_;
  const Notes& notes_;
};

}  // namespace

void MonitorConfig::notes(const Peers& peers, Notes notes) const {
  const Sources sources(*this, peers);
  const RuleNotes rule_notes(*this, sources, notes);
  for (std::size_t i = 0; i < metrics_like.size(); ++i) rule_notes.note_product(i);
  for (std::size_t i = 0; i < rule_files.size(); ++i) rule_notes.note_file(i);
  for (const PlannedRule& rule : sources.rules) {
    if (rule.origin != Origin::metrics_like) rule_notes.note_rule(rule);
  }
  const auto why_no_alert = [&](const Query& query) -> std::string {
    for (const Rule& rule : sources.rules) {
      if (!rule.alert.empty() && accept(query.root.matchers, "alertname", rule.alert)) return {};
    }
    return "no rule raises an alert that " + selector_text(query.root.matchers) + " selects";
  };
  for (std::size_t i = 0; i < silences.size(); ++i) {
    notes.no_effect("silences." + std::to_string(i), why_no_alert(silences[i].matchers));
  }
  for (std::size_t i = 0; i < inhibit_rules.size(); ++i) {
    const std::string why = why_no_alert(inhibit_rules[i].source);
    notes.no_effect("inhibit_rules." + std::to_string(i),
                    why.empty() ? why_no_alert(inhibit_rules[i].target) : why);
  }
  if (pager && rules.empty() && rule_files.empty())
    notes.add("no_rules", "rules", "is empty, so nothing is paged");
}

}  // namespace ballast::monitoring
