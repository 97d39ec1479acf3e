// Alerting and recording rules, the files that hold them, and maps of the names of metrics.
#pragma once

#include <string>
#include <vector>

#include "algorithms/monitoring/query.h"

namespace ballast::monitoring {

using namespace literals;

// A duration that a scenario may also write as Prometheus does: "1m30s", "7d".
struct Period : Duration {
  constexpr Period(Duration length = {}) : Duration(length) {}
};
void write_json(JsonWriter& w, const Period& length);
bool read(const Value& v, Period& out, Reader& r, const Limits& limits);
TypeInfo make_type_info(Type<Period>, const Limits&);

// Describes a duration with bounds that keep sums of times from overflowing.
template <class S, class D>
constexpr auto period(std::string_view name, D S::* member, std::string_view doc,
                      Duration least = 1_ms) {
  return field(name, member, doc).at_least(least.ns).at_most((3'600'000_s).ns);
}

struct Rule {
  std::string alert;
  std::string record;
  Query expr;
  Period pending_for;
  Period keep_firing_for;
  Labels labels;
  Labels annotations = {};
  std::string problem() const;
  // The labels of the alert for one result of `expr`.
  Labels alert_labels(const Labels& result) const;
  // Whether a label has a template that alert_labels() leaves as it is.
  bool has_other_templates() const;
  static constexpr std::string_view name = "rule";
  static constexpr auto fields = Fields{
      field("alert", &Rule::alert, "The name of the alert: any text. Rules may share it."),
      field("record", &Rule::record, "Stores the result as this metric, instead of alerting."),
      field("expr", &Rule::expr, "A PromQL query, such as \"up == 0\".").needed(),
      period("for", &Rule::pending_for,
             "How long a result is pending before it fires, as in 1m30s.", 0_s),
      period("keep_firing_for", &Rule::keep_firing_for,
             "How long an alert fires after its result is gone, as in 5m.", 0_s),
      field("labels", &Rule::labels,
            "Labels to add to each result. Those of an alert may hold {{ $labels.NAME }}."),
      field("annotations", &Rule::annotations, "Texts for people. A run does not use them.")};
};

struct RuleGroup {
  std::string title;
  std::vector<Rule> rules;
  Labels labels;
  Period interval;
  Period query_offset;
  std::string limit = "0";
  std::string partial_response_strategy;
  static constexpr std::string_view name = "rule_group";
  static constexpr auto fields = Fields{
      field("name", &RuleGroup::title, "The name of the group.").needed(),
      field("rules", &RuleGroup::rules, "Its rules, evaluated in order."),
      field("labels", &RuleGroup::labels, "Labels for the results of all its rules."),
      period("interval", &RuleGroup::interval, "Unused: the monitor's interval counts.", 0_s),
      period("query_offset", &RuleGroup::query_offset, "Unused.", 0_s),
      field("limit", &RuleGroup::limit, "Unused."),
      field("partial_response_strategy", &RuleGroup::partial_response_strategy,
            "Unused: an option of Thanos.")};
};

// A rule file of Prometheus, or PrometheusRule resources of Kubernetes. A scenario gives its name,
// and a resolved scenario its content.
struct RuleFile {
  std::string file;
  std::vector<RuleGroup> groups;
};
void write_json(JsonWriter& w, const RuleFile& file);
bool read(const Value& v, RuleFile& out, Reader& r, const Limits&);
TypeInfo make_type_info(Type<RuleFile>, const Limits&);

// Gives metrics other names: {"their_name{a_label='x'}": "our query"}. Each entry is a recording
// rule, which adds the labels of its key.
struct MetricNames {
  std::vector<std::string> keys;
  std::vector<Rule> rules;  // one for each key
  // Returns an error, or an empty string.
  std::string add(std::string_view key, const Query& query);
};
void write_json(JsonWriter& w, const MetricNames& names);
bool read(const Value& v, MetricNames& out, Reader& r, const Limits&);
TypeInfo make_type_info(Type<MetricNames>, const Limits&);

BALLAST_ENUM(MetricsLike, etcd, haproxy);
const MetricNames& names_of(MetricsLike product);  // products.cc

}  // namespace ballast::monitoring
