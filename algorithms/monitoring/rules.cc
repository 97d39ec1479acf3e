#include "algorithms/monitoring/rules.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast::monitoring {

namespace {

// Replaces each {{ $labels.name }} or {{ .Labels.name }} by that label of the result.
std::string expand(std::string_view text, const Labels& result) {
  static const auto label = Pattern::compile(R"(\{\{-? *(?:\$labels|\.Labels)\.(\w+) *-?\}\})");
  std::string out;
  for (std::size_t end = 0; (end = text.find("}}")) != std::string_view::npos;) {
    const std::size_t start = std::min(text.find("{{"), end);
    const std::string_view action = text.substr(start, end + 2 - start);
    const std::optional<std::string> name = label->replace(action, "$1");
    out.append(text.substr(0, start)).append(name ? result[*name] : action);
    text.remove_prefix(end + 2);
  }
  return out.append(text);
}

// Appends the groups of one document. Most resources of Kubernetes have none, and a List has
// others.
bool read_document(const Value& document, std::vector<RuleGroup>& groups, Reader& r) {
  const Value* body = document.is(Value::Kind::null) ? nullptr : &document;
  if (document.find("kind") != nullptr) {
    bool good = true;
    if (const Value* items = document.find("items")) {
      for (const Value& item : items->children) good = read_document(item, groups, r) && good;
    }
    body = document.find("spec");
    if (!good || body == nullptr || body->find("groups") == nullptr) return good;
  }
  if (body == nullptr) return true;
  std::vector<RuleGroup> more;
  ObjectReader object(*body, r);
  object.may_have("groups", more);
  object.take("namespace");  // of Mimir and Cortex
  groups.insert(groups.end(), more.begin(), more.end());
  return object.finish();
}

}  // namespace

void write_json(JsonWriter& w, const Period& length) { write_json(w, Duration(length)); }

bool read(const Value& v, Period& out, Reader& r, const Limits& limits) {
  Value plain{.kind = v.kind, .truth = v.truth, .text = v.text, .at = v.at};
  if (const std::optional<Duration> length = parse_period(v.text)) plain.text = to_text(*length);
  if (v.text == "0") plain.text = "0s";
  return read(plain, static_cast<Duration&>(out), r, limits);
}

TypeInfo make_type_info(Type<Period>, const Limits&) { return TypeInfo::of(TypeInfo::Kind::text); }

std::string Rule::problem() const {
  if (alert.empty() == record.empty()) return "a rule needs either \"alert\" or \"record\"";
  if (alert.contains('\0')) return "the name of an alert holds no zero byte";
  if (alert.empty() && !is_name(record))
    return "the name of a recording rule consists of letters, digits, _ and :";
  if (alert.empty() && (pending_for + keep_firing_for > 0_s || annotations != Labels()))
    return "only an alert can have \"for\", \"keep_firing_for\" or \"annotations\"";
  return labels[metric_label].empty() ? "" : "a rule cannot set the label __name__";
}

Labels Rule::alert_labels(const Labels& result) const {
  Labels all = result.without();
  for (const Labels::Label& label : labels.all())
    all = all.with(label.name, expand(label.value, result));
  return all.with("alertname", alert);
}

bool Rule::has_other_templates() const {
  return alert_labels({}).packed().find("{{") != std::string_view::npos;
}

void write_json(JsonWriter& w, const RuleFile& file) {
  w.begin_object().member("file", std::string_view(file.file));
  write_json(w.key("groups"), file.groups);
  w.end_object();
}

bool read(const Value& v, RuleFile& out, Reader& r, const Limits&) {
  if (!v.is(Value::Kind::object)) return r.wrong(v, "the name of a rule file that can be read");
  ObjectReader object(v, r);
  object.may_have("file", out.file);
  object.may_have("groups", out.groups);
  if (const Value* documents = object.take("documents")) {
    for (const Value& document : documents->children) {
      if (!read_document(document, out.groups, r)) object.fail();
    }
  }
  return object.finish();
}

TypeInfo make_type_info(Type<RuleFile>, const Limits&) {
  const TypeInfo text = TypeInfo::of(TypeInfo::Kind::text);
  return TypeInfo::one_of(
      {text, TypeInfo::object("rule_file", "",
                              {FieldInfo::optional("file", text, "The name of the file."),
                               FieldInfo::optional("groups", type_info<std::vector<RuleGroup>>(),
                                                   "The groups of its rules.")})});
}

std::string MetricNames::add(std::string_view key, const Query& query) {
  Query series;
  Labels labels;
  if (series.parse(key).empty() && series.is_selector() &&
      std::ranges::all_of(series.root.matchers, &Matcher::is_equality)) {
    for (const Matcher& each : series.root.matchers) labels = labels.with(each.label, each.value);
  }
  if (labels[metric_label].empty())
    return "expected a metric, with labels if you like, such as \"calls_total{code='200'}\"";
  keys.emplace_back(key);
  rules.push_back({"", std::string(labels[metric_label]), query, {}, {}, labels.without()});
  return {};
}

void write_json(JsonWriter& w, const MetricNames& names) {
  w.begin_object();
  for (std::size_t i = 0; i < names.keys.size(); ++i)
    write_json(w.key(names.keys[i]), names.rules[i].expr);
  w.end_object();
}

bool read(const Value& v, MetricNames& out, Reader& r, const Limits&) {
  bool good = true;
  out = {};
  const auto read_entry = [&](std::string_view key, const Value& value) {
    Query query;
    good = read(value, query, r, {}) && good;
    if (const std::string error = out.add(key, query); !error.empty())
      good = r.error(ErrorCode::wrong_value, value.key_at, std::string(r.path()) + ": " + error);
  };
  return for_each_member(v, r, read_entry) && good;
}

TypeInfo make_type_info(Type<MetricNames>, const Limits&) {
  return TypeInfo::map_of(TypeInfo::of(TypeInfo::Kind::text));
}

}  // namespace ballast::monitoring
