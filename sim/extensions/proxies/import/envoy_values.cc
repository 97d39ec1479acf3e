// Finds values in Envoy's configuration, and keeps account of those that have been read.
#include <algorithm>
#include <utility>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/extensions/proxies/import/envoy.h"

namespace ballast::importing::envoy {

void normalise(Value& value) {
  std::string key;
  for (const char c : value.key)
    key += c >= 'A' && c <= 'Z' ? "_" + lower({&c, 1}) : std::string{c};
  value.key = key;
  std::erase_if(value.children, [](const Value& child) { return child.is(Value::Kind::null); });
  for (Value& child : value.children) normalise(child);
  const auto is_time = [](const Value& child) { return is_among(child.key, "seconds nanos"); };
  if (value.children.empty() || !std::ranges::all_of(value.children, is_time)) return;
  std::string seconds = "0", nanos;
  for (const Value& part : std::exchange(value.children, {}))
    (part.key == "nanos" ? nanos : seconds) = part.text;
  value.kind = Value::Kind::string;
  value.text =
      seconds +
      (nanos.empty() ? ""
                     : "." + std::string(9 - std::min<std::size_t>(nanos.size(), 9), '0') + nanos) +
      "s";
}

const Value& at(const Value& from, std::string_view path) {
  static const Value missing;
  const Value* value = &from;
  for (const std::string& key : split(path, ".")) {
    if ((value = value->find(key)) == nullptr) return missing;
  }
  return *value;
}

bool has(const Value& from, std::string_view path) { return !at(from, path).is(Value::Kind::null); }

// The reader of YAML gives every scalar as text.
bool is_true(const Value& value) { return value.truth || lower(value.text) == "true"; }

// In YAML an element of a list begins where its first key does, so a position is not enough.
ItemId id_of(const Value& value) {
  return {value.key.empty() ? value.at : value.key_at, value.key};
}

const Value& read_key(const Value& from, std::string_view path, Draft& draft) {
  const Value* value = &from;
  for (const std::string& key : split(path, ".")) {
    value = &at(*value, key);
    draft.inventory.mark_read(id_of(*value));
  }
  return *value;
}

void list_as_harmless(const Value& value, Draft& draft) {
  if (!value.is(Value::Kind::null))
    draft.inventory.list(id_of(value), value.key, {Fate::harmless, {}, "has no effect here"});
}

bool encloses(const Value& outer, const Value* inner) {
  return &outer == inner || std::ranges::any_of(outer.children, [&](const Value& each) {
    return encloses(each, inner);
  });
}

Directive directive_of(const Value& value, const std::string& name) {
  const Position place = value.key.empty() ? value.at : value.key_at;
  return value.text.empty() ? Directive{place, {name}} : Directive{place, {name, value.text}};
}

std::optional<Duration> time_of(const Directive& line, Draft& draft) {
  const std::optional<Duration> time = parse_duration(line.word(1)).value;
  if (time && time->ns >= 0) return time;
  draft.reject(line, line.word(1), "a time such as \"0.25s\"");
  return {};
}

void Resources::walk(const Value& value, const Value* host) {
  if (value.text.contains("%START_TIME")) log_formats.push_back(value.text);
  if (has(value, "http_filters")) managers.push_back(&value);
  if (has(value, "virtual_hosts")) tables.push_back(&value);
  if (has(value, "routes")) host = &value;
  const Route route{&value, host != nullptr ? host : &value};
  for (const char* key :
       {"lb_policy", "connect_timeout", "load_assignment", "eds_cluster_config", "hosts"}) {
    if (has(value, "name") && has(value, key)) clusters[at(value, "name").text] = &value;
  }
  if (has(value, "endpoints")) assignments[at(value, "cluster_name").text] = &value;
  if (value.key == "route" || has(value, "stat_prefix")) {
    routes.emplace(at(value, "cluster").text, route);
    for (const Value& each : at(value, "weighted_clusters.clusters").children)
      routes.emplace(at(each, "name").text, route);
  }
  for (const Value& child : value.children) walk(child, host);
}

}  // namespace ballast::importing::envoy
