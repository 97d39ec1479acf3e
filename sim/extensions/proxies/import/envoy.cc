// Reads a cluster of Envoy's API v2 or v3: alone, in a bootstrap or in a config dump.
#include "sim/extensions/proxies/import/envoy.h"

#include <algorithm>

#include "sim/base/parse.h"
#include "sim/base/text.h"

namespace ballast::importing::envoy {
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
    Field{"retry_policy.retry_back_off.max_interval", "backoff.max", Type::time}};

// The model differs from Envoy's own tests in these settings, or no test pins their behaviour.
struct Difference {
  std::string_view path;
  const char* text;
};
constexpr std::array differences{
    Difference{"health_checks.unhealthy_threshold",
               "an error status counts as one failure, where Envoy marks the host down at once"},
    Difference{"health_checks.unhealthy_interval", "applies only once the host is down"},
    Difference{"outlier_detection.base_ejection_time",
               "after many ejections, the time may shrink later than in Envoy"},
    Difference{"circuit_breakers.thresholds.max_requests",
               "a request also counts while it waits for its retry"},
    Difference{"circuit_breakers.thresholds.max_connections",
               "a request waits for any host, where Envoy picks one first"},
    Difference{"circuit_breakers.thresholds.max_pending_requests",
               "a request does not count while it waits for a handshake"}};

bool has_high_priority(const Value& value) {
  return is_among(lower(at(value, "priority").text), "high 1");
}

// Returns the first element of a list that is for the default priority, or null. An object counts
// as a list of itself.
const Value* first_usual(const Value& list) {
  if (list.is(Value::Kind::object)) return &list;
  const auto found = std::ranges::find_if_not(list.children, has_high_priority);
  return found == list.children.end() ? nullptr : &*found;
}

bool has_status(const Value& ranges, int status) {
  return std::ranges::any_of(ranges.children, [&](const Value& range) {
    return std::atoi(at(range, "start").text.c_str()) <= status &&
           status < std::atoi(at(range, "end").text.c_str());
  });
}

void add_server(const Value& host, const Value& place, bool is_backup, bool uses_dns,
                Draft& draft) {
  const Value& socket = read_key(place, "socket_address", draft);
  const std::string address = has(place, "pipe")
                                  ? "unix:" + read_key(place, "pipe.path", draft).text
                                  : read_key(socket, "address", draft).text + ":" +
                                        read_key(socket, "port_value", draft).text;
  Server server{{host.at, {"endpoint", address}}, address};
  if (address.starts_with(':') && !has(socket, "address"))
    draft.reject(server.directive, "", "a socket_address");
  if (has(host, "load_balancing_weight"))
    server.weight = draft.number(server.directive,
                                 read_key(host, "load_balancing_weight", draft).text, 1'000'000);
  // Envoy takes the name of an enumerator in any case, or its number.
  const std::string health = lower(at(host, "health_status").text);
  if (is_among(health, "unhealthy 2 draining 3 timeout 4")) server.weight = 0;
  if (!is_among(health, "degraded 5")) read_key(host, "health_status", draft);
  if (at(socket, "protocol").text == "TCP") read_key(socket, "protocol", draft);
  server.is_name = uses_dns && is_host_name(address);
  server.is_backup = is_backup;
  if (is_backup) draft.note(server.directive, Fate::approximated, "a lower priority is a backup");
  draft.servers.push_back(server);
}

void read_servers(const Value& cluster, Resources& resources, Draft& draft) {
  const std::string type = lower(at(cluster, "type").text);
  if (!is_among(type, "original_dst 4")) read_key(cluster, "type", draft);
  const bool uses_dns = is_among(type, "strict_dns 1");
  const Value& service = read_key(cluster, "eds_cluster_config.service_name", draft);
  const Value* assignment = cluster.find("load_assignment");
  if (assignment == nullptr)
    assignment = resources.assignments[service.text.empty() ? draft.result.backend : service.text];
  if (assignment != nullptr) resources.chosen.push_back(assignment);
  for (const Value& host : read_key(cluster, "hosts", draft).children)
    add_server(host, host, false, uses_dns, draft);
  const std::vector<Value>& groups =
      read_key(assignment != nullptr ? *assignment : cluster, "endpoints", draft).children;
  for (const Value& group : groups) {
    const bool is_backup = has(group, "priority") && read_key(group, "priority", draft).text != "0";
    if (groups.size() == 1) list_as_harmless(at(group, "load_balancing_weight"), draft);
    for (const Value& host : read_key(group, "lb_endpoints", draft).children)
      add_server(host, read_key(host, "endpoint.address", draft), is_backup, uses_dns, draft);
  }
  if (!draft.servers.empty() || !has(cluster, "eds_cluster_config")) return;
  draft.servers = {{directive_of(at(cluster, "eds_cluster_config"), "eds_cluster_config"),
                    draft.result.backend + ":80", 1, 0, false, true}};
}

// In panic, Envoy also uses the hosts whose health_status is unhealthy.
void note_panic_from_start(const Value& cluster, Draft& draft) {
  const auto unhealthy = std::ranges::find(draft.servers, 0U, &Server::weight);
  if (unhealthy == draft.servers.end()) return;
  const auto healthy = std::ranges::count_if(draft.servers, &Server::weight);
  const Value& threshold = at(cluster, "common_lb_config.healthy_panic_threshold");
  const std::string percent = threshold.is(Value::Kind::null) ? "50" : at(threshold, "value").text;
  const Ratio share{static_cast<std::uint64_t>(healthy), draft.servers.size()};
  if (share < parse_ratio(percent + "%").value.value_or(Ratio{}))
    draft.ignore(unhealthy->directive, "health_status",
                 "so few hosts are healthy that Envoy panics and uses all, unlike the model");
}

// Returns whether the cluster speaks HTTP/2. Options of a protocol that are set stay unread.
bool read_protocol(const Value& value, Draft& draft) {
  bool is_http2 = false;
  for (const Value& each : value.children) {
    if (!each.key.ends_with("protocol_options") && each.key != "explicit_http_config") continue;
    draft.inventory.mark_read(id_of(each));
    if (has(each, "idle_timeout") && !draft.has("connections")) {
      const Directive line = directive_of(read_key(each, "idle_timeout", draft), "idle_timeout");
      const Duration time = time_of(line, draft).value_or(Duration{});
      draft.take(line, "keepalive_timeout", time.ns == 0 ? "null" : json_of(time));
    }
    is_http2 |= read_protocol(each, draft) || each.key == "http2_protocol_options";
  }
  return is_http2;
}

// Over HTTP/2 no request needs a connection of its own, so the limits on that are not read.
void pass_over_limits_of_connections(const Value& cluster, Draft& draft) {
  const Value* thresholds = first_usual(at(cluster, "circuit_breakers.thresholds"));
  if (thresholds == nullptr) return;
  bool has_limit = false;
  for (const Value& each : thresholds->children) {
    if (!is_among(each.key, "max_connections max_pending_requests")) continue;
    draft.inventory.list(id_of(each), "circuit_breakers.thresholds." + each.key,
                         {Fate::harmless, {}, "has no effect over HTTP/2"});
    has_limit = true;
  }
  if (has_limit) {
    draft.result.assumed.push_back(
        {"assumed_multiplexing", "over HTTP/2, no request waits for a connection"});
  }
}

// Each limit is 1,024 by default. Over HTTP/1.1, each request needs a connection of its own.
void complete_limits(Draft& draft) {
  const auto limit = [&](const char* option) {
    if (!draft.has(option)) draft.set(option, "1024");
    return std::stoull(std::ranges::find(draft.config.parts, option, &Setting::key)->json);
  };
  limit("max_pending");
  const std::uint64_t connections = limit("total_connections");
  // Envoy's max_requests leaves out the requests that wait, so fewer connections never reach it.
  if (connections <= limit("max_in_flight")) draft.set("max_in_flight", "0");
}

// Takes the value of a key, or else its default.
void take_or_default(const Value& parent, std::string_view key, const std::string& option,
                     Type type, const std::string& otherwise, Draft& draft) {
  const Value& value = read_key(parent, key, draft);
  const bool is_given = !value.is(Value::Kind::null);
  const Directive line = directive_of(value, std::string(key));
  if (is_given && type == Type::percent && !parse_ratio(value.text + "%").value)
    draft.reject(line, value.text, "a percentage");
  const std::string json = type == Type::percent
                               ? json_of((is_given ? value.text : otherwise) + "%")
                           : is_given ? std::to_string(draft.number(line, value.text, ~0U))
                                      : otherwise;
  is_given ? draft.take(line, option, json) : draft.set(option, json);
}

// A budget overrides max_retries, which is a budget without a share.
void read_retry_budget(const Value& cluster, Draft& draft) {
  const Value* thresholds = first_usual(at(cluster, "circuit_breakers.thresholds"));
  if (thresholds == nullptr || !has(*thresholds, "retry_budget")) {
    if (draft.has("retry_budget")) draft.set("retry_budget.share.percent", "\"0%\"");
    return;
  }
  const Value& budget = read_key(*thresholds, "retry_budget", draft);
  take_or_default(budget, "budget_percent.value", "retry_budget.share.percent", Type::percent,
                  has(budget, "budget_percent") ? "0" : "20", draft);
  take_or_default(budget, "min_retry_concurrency", "retry_budget.share.min_concurrency",
                  Type::number, "3", draft);
}

// Envoy enforces this test only if it is told to.
void read_failure_percentage(const Value& outlier, Draft& draft) {
  const Value& enforcing = at(outlier, "enforcing_failure_percentage");
  if (enforcing.text != "100") return;
  draft.note(directive_of(enforcing, enforcing.key), Fate::taken, "outlier.failure_share");
  draft.inventory.mark_read(id_of(enforcing));
  take_or_default(outlier, "failure_percentage_threshold", "outlier.failure_share", Type::percent,
                  "85", draft);
  take_or_default(outlier, "failure_percentage_request_volume", "outlier.failure_min_requests",
                  Type::number, "50", draft);
  const auto hosts = [&](std::string_view key) {
    return has(outlier, key) ? at(outlier, key).text : "5";
  };
  take_or_default(outlier, "failure_percentage_minimum_hosts", "outlier.min_endpoints",
                  Type::number, "5", draft);
  if (hosts("failure_percentage_minimum_hosts") != hosts("success_rate_minimum_hosts")) {
    draft.note(directive_of(enforcing, enforcing.key), Fate::approximated,
               "its minimum of hosts also holds for the success rate");
  }
}

// Writes equal values alike, so that the table of rules can name a default.
std::string scalar_text(const Value& value) {
  if (value.is(Value::Kind::boolean)) return value.truth ? "true" : "false";
  const std::optional<Duration> time = parse_duration(value.text).value;
  const bool is_whole = time && value.text.ends_with('s') && time->ns % 1'000'000'000 == 0;
  return is_whole ? std::to_string(time->ns / 1'000'000'000) + "s" : lower(value.text);
}

// Lists what `parent` holds. The walk enters what has been read, and what leads to a chosen object.
// Anything else is listed as a whole, so an unknown filter gets one remark and not one for each
// key.
void list_keys(const Value& parent, const std::string& parent_name, const Resources& resources,
               Draft& draft) {
  const auto leads_to_chosen = [&](const Value& value) {
    return std::ranges::any_of(resources.chosen,
                               [&](const Value* each) { return encloses(value, each); });
  };
  const auto is_read = [&](const Value& value) {
    return draft.inventory.read.contains(id_of(value));
  };
  const bool is_list = parent.is(Value::Kind::array);
  // A request passes all filters of a list, but only one of the listeners, routes or clusters.
  const bool has_alternatives =
      is_list && !parent.key.ends_with("filters") && leads_to_chosen(parent);
  for (const Value& child : parent.children) {
    if (is_among(child.key, label_keys) || is_comment_key(child.key)) continue;
    const bool is_in_use =
        is_read(child) || is_among(child.key, "listener_filters common_http_protocol_options") ||
        (is_list && !has_alternatives && std::ranges::any_of(child.children, is_read));
    if (is_in_use || leads_to_chosen(child)) {
      list_keys(child, is_list ? parent_name : child.key, resources, draft);
    } else if (is_list) {
      draft.inventory.list(
          id_of(child),
          has(child, "name") ? parent_name + " " + at(child, "name").text : parent_name,
          has_alternatives ? Rule{Fate::harmless, {}, "belongs to another route"}
                           : rule_for(envoy_rules(), {at(child, "name").text}));
    } else {
      const std::string name = parent_name.empty() ? child.key : parent_name + "." + child.key;
      const Rule& of_name = rule_for(envoy_rules(), {name});
      draft.inventory.list(id_of(child), name,
                           of_name.names.contains(name)
                               ? of_name
                               : rule_for(envoy_rules(), {child.key, scalar_text(child)}));
    }
  }
}

// Returns the name of the policy in Envoy's terms. `action` is that of the route, or null.
std::string read_policy(const Value& cluster, const Value* action, Draft& draft) {
  if (!has(cluster, "lb_policy")) return "round_robin";
  const Directive line = directive_of(read_key(cluster, "lb_policy", draft), "lb_policy");
  std::string policy = lower(line.word(1));
  const Options numbered{{"0", "round_robin"},
                         {"1", "least_request"},
                         {"2", "ring_hash"},
                         {"3", "random"},
                         {"5", "maglev"}};
  if (numbered.contains(policy)) policy = numbered.at(policy);
  if (!is_among(policy, "round_robin least_request ring_hash maglev random"))
    draft.reject(line, line.word(1), "ROUND_ROBIN, LEAST_REQUEST, RING_HASH, MAGLEV or RANDOM");
  const bool hashes = is_among(policy, "ring_hash maglev");
  const bool lacks_hash = hashes && action != nullptr && !has(*action, "hash_policy");
  if (lacks_hash) policy = "weighted_random";
  draft.take(line, "policy", json_of(policy == "round_robin" ? "edf_weighted_" + policy : policy));
  if (action != nullptr) list_as_harmless(at(*action, "hash_policy"), draft);
  if (lacks_hash) {
    draft.note(line, Fate::taken, "the route has no hash_policy, so Envoy picks at random");
  } else if (hashes) {
    draft.note(line, Fate::approximated, "hashes the workload's key");
  }
  return policy;
}

void read_configuration(const Value& root, Draft& draft) {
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
  resources.chosen.push_back(&cluster);

  const auto [begin, end] = resources.routes.equal_range(draft.result.backend);
  std::vector<RouteChoice> choices;
  for (auto each = begin; each != end; ++each) choices.push_back(choice_of(each->second, root));
  const auto route =
      choices.empty() ? end : std::next(begin, static_cast<std::ptrdiff_t>(draft.choose(choices)));
  const std::string policy =
      read_policy(cluster, route == end ? nullptr : route->second.action, draft);
  if (route == end) {
    draft.result.assumed.push_back(
        {"assumed_route_defaults", "the route has Envoy's defaults: none is given"});
    // A route that RDS delivers later may lead to the cluster, so these filters may matter.
    for (const Value* manager : resources.managers) {
      if (has(*manager, "rds")) resources.chosen.push_back(manager);
    }
  } else {
    resources.chosen.push_back(route->second.action);
    read_route(route->second, draft);
    read_http_filters(route->second, resources, draft);
  }
  if (has(cluster, "outlier_detection")) {
    draft.set("outlier.rule", json_of("within_share"));
    draft.result.assumed.push_back(
        {"assumed_version", "the version is 1.28 or later; see the option outlier.rule"});
    if (has(cluster, "health_checks")) {
      draft.note(directive_of(at(cluster, "outlier_detection"), "outlier_detection"),
                 Fate::approximated, "a passed health check does not end an ejection");
    }
  }
  if (has(cluster, "common_lb_config.healthy_panic_threshold"))
    draft.set("panic_threshold", "\"0%\"");
  const bool is_http2 = read_protocol(cluster, draft);
  if (is_http2 && !draft.has("connections")) pass_over_limits_of_connections(cluster, draft);
  for (const Value& field : cluster.children) {
    if (field.key == policy + "_lb_config" ||
        is_among(
            field.key,
            "connect_timeout health_checks outlier_detection circuit_breakers common_lb_config"))
      read_fields(field, field.key, draft);
  }
  read_retry_budget(cluster, draft);
  read_failure_percentage(at(cluster, "outlier_detection"), draft);
  if (!is_http2 && !draft.has("connections")) complete_limits(draft);
  read_servers(cluster, resources, draft);
  note_panic_from_start(cluster, draft);
  list_keys(root, "", resources, draft);
}

}  // namespace

void read_fields(const Value& value, const std::string& path, Draft& draft) {
  const Directive line = directive_of(value, path);
  const auto field = std::ranges::find(fields, path, &Field::path);
  const bool is_check = is_among(value.key, "http_health_check grpc_health_check tcp_health_check");
  const auto lies_below = [&](const Field& each) { return each.path.starts_with(path + "."); };
  if (field == fields.end() && !is_check && std::ranges::none_of(fields, lies_below)) return;
  if (field != fields.end() && draft.inventory.listed.contains(id_of(value))) return;
  draft.inventory.mark_read(id_of(value));
  if (field != fields.end()) {
    if (field->type == Type::percent && !parse_ratio(value.text + "%").value)
      draft.reject(line, value.text, "a percentage");
    if (path.ends_with("max_requests") && value.text == "0")
      return draft.ignore(line, path, "would reject every request");
    if (is_among(value.key, "max_connections max_pending_requests") && draft.has("connections")) {
      return draft.number(line, value.text, ~0U) < imported_clients
                 ? draft.ignore(line, path, "the model limits no long-lived connections")
                 : draft.note(line, Fate::harmless, "the scenario has fewer clients");
    }
    draft.take(line, field->option,
               field->type == Type::time     ? json_of(time_of(line, draft).value_or(Duration{}))
               : field->type == Type::number ? std::to_string(draft.number(line, value.text, ~0U))
                                             : json_of(value.text + "%"));
    const auto difference = std::ranges::find(differences, path, &Difference::path);
    if (difference != differences.end()) draft.note(line, Fate::approximated, difference->text);
  } else if (is_check) {
    draft.take(line, "probe_type",
               json_of(value.key[0] == 't' && !has(value, "receive") ? "connect" : "status"));
    list_as_harmless(at(value, "receive"), draft);
    const Value& expected = at(value, "expected_statuses");
    if (has_status(expected, 200) && !has_status(expected, 503)) list_as_harmless(expected, draft);
  } else if (value.is(Value::Kind::array)) {
    for (const Value& each : value.children) {
      if (has_high_priority(each)) {
        draft.inventory.list(id_of(each), path, {Fate::harmless, {}, "is for high priority"});
      } else if (&each == first_usual(value)) {
        read_fields(each, path, draft);
      } else {
        draft.inventory.list(id_of(each), path,
                             {Fate::ignored, {}, "the model has only the first"});
      }
    }
  } else {
    if (value.key.empty()) read_key(value, "priority", draft);
    if (!value.is(Value::Kind::object)) draft.reject(line, value.text, "an object");
    for (const Value& child : value.children) read_fields(child, path + "." + child.key, draft);
  }
}

}  // namespace ballast::importing::envoy

void ballast::importing::read_envoy(Value root, Draft& draft) {
  envoy::normalise(root);
  envoy::read_configuration(root, draft);
}
