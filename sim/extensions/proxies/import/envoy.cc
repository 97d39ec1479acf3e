// Reads a cluster of Envoy's API v2 or v3: alone, in a bootstrap or in a config dump.
#include <algorithm>
#include <utility>

#include "sim/base/parse.h"
#include "sim/base/text.h"
#include "sim/extensions/proxies/import/draft.h"

namespace ballast::importing {
namespace {

enum class Type : std::uint8_t { time, number, percent };

struct Field {
  std::string_view path;
  const char* option;
  Type type;
};

constexpr std::array fields{
    Field{"connect_timeout", "connect_timeout", Type::time},
    Field{"health_checks.interval", "probe_interval", Type::time},
    Field{"health_checks.timeout", "probe_timeout", Type::time},
    Field{"health_checks.unhealthy_interval", "probe_down_interval", Type::time},
    Field{"health_checks.unhealthy_threshold", "probe_failures", Type::number},
    Field{"health_checks.healthy_threshold", "probe_successes", Type::number},
    Field{"outlier_detection.consecutive_5xx", "outlier.consecutive", Type::number},
    Field{"outlier_detection.consecutive5xx", "outlier.consecutive", Type::number},
    Field{"outlier_detection.interval", "outlier.interval", Type::time},
    Field{"outlier_detection.base_ejection_time", "outlier.base_ejection", Type::time},
    Field{"outlier_detection.max_ejection_time", "outlier.max_ejection", Type::time},
    Field{"outlier_detection.max_ejection_percent", "outlier.max_share", Type::percent},
    Field{"outlier_detection.success_rate_minimum_hosts", "outlier.min_endpoints", Type::number},
    Field{"outlier_detection.success_rate_request_volume", "outlier.min_requests", Type::number},
    Field{"circuit_breakers.thresholds.max_requests", "max_in_flight", Type::number},
    Field{"circuit_breakers.thresholds.max_connections", "total_connections", Type::number},
    Field{"circuit_breakers.thresholds.max_pending_requests", "max_pending", Type::number},
    Field{"circuit_breakers.thresholds.max_retries", "retry_budget.share.min_concurrency",
          Type::number},
    Field{"common_lb_config.healthy_panic_threshold.value", "panic_threshold", Type::percent},
    Field{"least_request_lb_config.choice_count", "policy.least_request.choices", Type::number},
    Field{"ring_hash_lb_config.minimum_ring_size", "policy.ring_hash.min_ring_size", Type::number},
    Field{"ring_hash_lb_config.maximum_ring_size", "policy.ring_hash.max_ring_size", Type::number},
    Field{"maglev_lb_config.table_size", "policy.maglev.table_size", Type::number},
    Field{"retry_policy.num_retries", "retries", Type::number},
    Field{"retry_policy.per_try_timeout", "per_try_timeout", Type::time},
    Field{"retry_policy.retry_back_off.base_interval", "backoff.base", Type::time},
    Field{"retry_policy.retry_back_off.max_interval", "backoff.max", Type::time},
    Field{"retry_policy.host_selection_retry_max_attempts", "reselections", Type::number}};

// Protobuf's JSON may spell lb_policy as lbPolicy, and may write null for an absent field. A
// duration may be {seconds: 1, nanos: 500}.
void normalise(Value& value) {
  std::string key;
  for (const char c : value.key)
    key += c >= 'A' && c <= 'Z' ? "_" + lower({&c, 1}) : std::string{c};
  value.key = key;
  std::erase_if(value.children, [](const Value& child) { return child.is(Value::Kind::null); });
  for (Value& child : value.children) normalise(child);
  if (value.find("seconds") == nullptr && value.find("nanos") == nullptr) return;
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

// Follows keys between dots. Returns a null value if one is missing.
const Value& at(const Value& from, std::string_view path) {
  static const Value missing;
  const Value* value = &from;
  for (const std::string& key : split(path, ".")) {
    if ((value = value->find(key)) == nullptr) return missing;
  }
  return *value;
}

bool has(const Value& from, std::string_view path) { return !at(from, path).is(Value::Kind::null); }

Directive directive_of(const Value& value, const std::string& name) {
  const Position place = value.key.empty() ? value.at : value.key_at;
  return value.text.empty() ? Directive{place, {name}} : Directive{place, {name, value.text}};
}

struct Resources {
  struct Route {
    const Value* action;  // of a route, or a TCP proxy
    const Value* host;    // the virtual host, or the action again
  };
  std::map<std::string, const Value*> clusters;
  std::map<std::string, const Value*> assignments;
  std::multimap<std::string, Route> routes;
  Words log_formats;

  void walk(const Value& value, const Value* host) {
    if (value.text.find("%START_TIME") != std::string::npos) log_formats.push_back(value.text);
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
};

std::optional<Duration> time_of(const Directive& line, Draft& draft) {
  const std::optional<Duration> time = parse_duration(line.word(1)).value;
  if (time && time->ns >= 0) return time;
  draft.reject(line, line.word(1), "a time such as \"0.25s\"");
  return {};
}

// Takes the fields of the table, and lists the others. Of a list only the first element counts.
void read_fields(const Value& value, const std::string& path, Draft& draft) {
  const Directive line = directive_of(value, path);
  if (const auto field = std::ranges::find(fields, path, &Field::path); field != fields.end()) {
    if (field->type == Type::percent && !parse_ratio(value.text + "%").value)
      draft.reject(line, value.text, "a percentage");
    if (path.ends_with("max_requests") && value.text == "0")
      return draft.note(line, Fate::ignored, "would reject every request");
    if (is_among(value.key, "max_connections max_pending_requests") && draft.has("connections"))
      return draft.note(line, Fate::ignored, "no limit of long-lived connections");
    draft.take(line, field->option,
               field->type == Type::time     ? json_of(time_of(line, draft).value_or(Duration{}))
               : field->type == Type::number ? std::to_string(draft.number(line, value.text, ~0U))
                                             : json_of(value.text + "%"));
  } else if (is_among(value.key, "http_health_check grpc_health_check tcp_health_check")) {
    draft.take(line, "probe_type",
               json_of(value.key[0] == 't' && !has(value, "receive") ? "connect" : "status"));
  } else if (value.is(Value::Kind::array) && !value.children.empty()) {
    for (const Value& each : value.children) {
      const bool is_high = at(each, "priority").text == "HIGH";
      if (&each == &value.children[0] && !is_high) read_fields(each, path, draft);
      if (&each != &value.children[0] || is_high)
        draft.note(directive_of(each, path), Fate::ignored, "only the first, usual one counts");
    }
  } else if (std::ranges::any_of(fields, [&](auto f) { return f.path.starts_with(path + "."); })) {
    if (!value.is(Value::Kind::object) && !value.is(Value::Kind::array))
      draft.reject(line, value.text, "an object");
    for (const Value& child : value.children) read_fields(child, path + "." + child.key, draft);
  } else if (!draft.result.remarks.contains(line.at) && value.key != "priority") {
    draft.note(line, Fate::ignored, "not modelled");
  }
}

void read_route(const Resources::Route& route, Draft& draft) {
  const Value& action = *route.action;
  if (action.key != "route") {
    draft.pin_connections();
    draft.set("timeout", "\"3600s\"");
    return draft.note(directive_of(at(action, "stat_prefix"), "tcp_proxy"), Fate::taken,
                      "connections");
  }
  if (has(action, "timeout")) {
    const Directive line = directive_of(at(action, "timeout"), "route.timeout");
    const Duration time = time_of(line, draft).value_or(Duration{});
    draft.take(line, "timeout", time.ns > 0 ? json_of(time) : "\"3600s\"");
    if (time.ns == 0) draft.note(line, Fate::approximated, "an hour stands for no limit");
  }
  for (const std::string key : {"hash_policy", "hedge_policy", "weighted_clusters"}) {
    if (has(action, key)) read_fields(at(action, key), "route." + key, draft);
  }
  const Value& policy = at(has(action, "retry_policy") ? action : *route.host, "retry_policy");
  if (!has(policy, "retry_on")) return;
  Words conditions;
  for (const std::string& word : split(at(policy, "retry_on").text, ", ")) {
    if (is_among(word, "5xx gateway-error reset")) conditions.push_back("reset");
    if (is_among(word, "5xx gateway-error reset")) conditions.push_back("timeout");
    if (is_among(word, "5xx gateway-error reset reset-before-request connect-failure"))
      conditions.push_back("connect");
    if (is_among(word, "5xx gateway-error retriable-status-codes unavailable"))
      conditions.push_back("status");
  }
  draft.take_conditions(directive_of(at(policy, "retry_on"), "retry_policy.retry_on"), conditions);
  draft.set("retries", "1");
  draft.set("retry_budget.share.min_concurrency", "3");  // the default of max_retries
  for (const Value& each : at(policy, "retry_host_predicate").children) {
    if (!at(each, "name").text.ends_with("previous_hosts")) continue;
    const Value& list = at(policy, "retry_host_predicate");
    draft.take(directive_of(each, "retry_policy." + list.key), "reselections", "1");
  }
  read_fields(policy, "retry_policy", draft);
}

void add_server(const Value& host, const Value& place, bool is_backup, bool uses_dns,
                Draft& draft) {
  const Value& socket = at(place, "socket_address");
  const std::string address =
      has(place, "pipe") ? "unix:" + at(place, "pipe.path").text
                         : at(socket, "address").text + ":" + at(socket, "port_value").text;
  Server server{{host.at, {"endpoint", address}}, address};
  if (address.starts_with(':') && !has(socket, "address"))
    draft.reject(server.directive, "", "a socket_address");
  if (has(host, "load_balancing_weight"))
    server.weight =
        draft.number(server.directive, at(host, "load_balancing_weight").text, 1'000'000);
  if (is_among(at(host, "health_status").text, "UNHEALTHY DRAINING TIMEOUT")) server.weight = 0;
  server.is_name = uses_dns && is_host_name(address);
  server.is_backup = is_backup;
  if (is_backup) draft.note(server.directive, Fate::approximated, "a lower priority is a backup");
  draft.servers.push_back(server);
}

void read_servers(const Value& cluster, Resources& resources, Draft& draft) {
  const bool uses_dns = lower(at(cluster, "type").text) == "strict_dns";
  const Value& service = at(cluster, "eds_cluster_config.service_name");
  const Value* assignment = cluster.find("load_assignment");
  if (assignment == nullptr)
    assignment = resources.assignments[service.text.empty() ? draft.result.backend : service.text];
  for (const Value& host : at(cluster, "hosts").children)
    add_server(host, host, false, uses_dns, draft);
  for (const Value& group :
       at(assignment != nullptr ? *assignment : cluster, "endpoints").children) {
    const bool is_backup = has(group, "priority") && at(group, "priority").text != "0";
    if (has(group, "load_balancing_weight"))
      read_fields(at(group, "load_balancing_weight"), "endpoints.load_balancing_weight", draft);
    for (const Value& host : at(group, "lb_endpoints").children)
      add_server(host, at(host, "endpoint.address"), is_backup, uses_dns, draft);
  }
  if (!draft.servers.empty() || !has(cluster, "eds_cluster_config")) return;
  draft.servers = {{directive_of(at(cluster, "eds_cluster_config"), "eds_cluster_config"),
                    draft.result.backend + ":80", 1, 0, false, true}};
}

bool mentions(const Value& value, std::string_view key) {
  return value.key == key || std::ranges::any_of(value.children, [&](const Value& each) {
           return mentions(each, key);
         });
}

// Each limit is 1,024 by default. Over HTTP/1.1, each request needs a connection of its own.
void complete_limits(const Value& cluster, Draft& draft) {
  if (!draft.has("total_connections") && !draft.has("max_pending")) return;
  const auto limit = [&](const char* option) {
    if (!draft.has(option)) draft.set(option, "1024");
    return std::stoull(std::ranges::find(draft.config.parts, option, &Setting::key)->json);
  };
  if (mentions(cluster, "http2_protocol_options")) {
    std::erase_if(draft.config.parts, [](const Setting& each) {
      return is_among(each.key, "total_connections max_pending");
    });
    return draft.result.assumed.push_back(
        {"assumed_multiplexing", "over HTTP/2, no request waits for a connection"});
  }
  limit("max_pending");
  const std::uint64_t connections = limit("total_connections");
  if (connections <= limit("max_in_flight"))
    draft.set("max_in_flight", "0");  // it omits those that wait
}

}  // namespace

void read_envoy(Value root, Draft& draft) {
  normalise(root);
  if (has(root, "cluster_manager.clusters"))
    return draft.problems.add(ErrorCode::unsupported, {root.at.source},
                              "expected Envoy's API v2 or v3, found v1");
  Resources resources;
  resources.walk(root, nullptr);
  draft.result.logged.formats = resources.log_formats;
  Words names;
  for (const auto& cluster : resources.clusters) names.push_back(cluster.first);
  if (!draft.choose(names, {root.at.source}, "cluster of Envoy")) return;
  const Value& cluster = *resources.clusters[draft.result.backend];

  std::string policy = "round_robin";
  if (has(cluster, "lb_policy")) {
    const Directive line = directive_of(at(cluster, "lb_policy"), "lb_policy");
    policy = lower(line.word(1));
    if (!is_among(policy, "round_robin least_request ring_hash maglev random"))
      draft.reject(line, line.word(1), "ROUND_ROBIN, LEAST_REQUEST, RING_HASH, MAGLEV or RANDOM");
    draft.take(line, "policy",
               json_of(policy == "round_robin" ? "edf_weighted_" + policy : policy));
    if (is_among(policy, "ring_hash maglev"))
      draft.note(line, Fate::approximated, "hashes the workload's key");
  }
  const auto [first, end] = resources.routes.equal_range(draft.result.backend);
  if (first == end)
    draft.result.assumed.push_back(
        {"assumed_route_defaults", "the route has Envoy's defaults: none is given"});
  if (first != end) read_route(first->second, draft);
  for (auto other = first; other != end; ++other) {
    if (other != first)
      draft.note({other->second.action->at, {"route"}}, Fate::ignored, "the first route holds");
  }
  if (has(cluster, "outlier_detection")) {
    draft.set("outlier.rule", json_of("within_share"));
    draft.result.assumed.push_back(
        {"assumed_version", "the version is 1.28 or later; see the option outlier.rule"});
  }
  if (has(cluster, "common_lb_config.healthy_panic_threshold"))
    draft.set("panic_threshold", "\"0%\"");
  for (const Value& field : cluster.children) {
    if (field.key == policy + "_lb_config" ||
        is_among(
            field.key,
            "connect_timeout health_checks outlier_detection circuit_breakers common_lb_config "
            "lb_subset_config load_balancing_policy max_requests_per_connection "
            "close_connections_on_host_health_failure"))
      read_fields(field, field.key, draft);
  }
  if (draft.has("retry_budget")) draft.set("retry_budget.share.percent", "\"0%\"");
  complete_limits(cluster, draft);
  read_servers(cluster, resources, draft);
}

}  // namespace ballast::importing
