// Reads the route that leads to a cluster of Envoy, and the filters on its way.
#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/extensions/proxies/import/envoy.h"

namespace ballast::importing::envoy {
namespace {

// Returns the share of the requests that filter_enabled or filter_enforced selects. It is 0 if the
// key is missing.
Ratio read_fraction(const Value& limit, const std::string& key, Draft& draft) {
  const Value& numerator = read_key(limit, key + ".default_value.numerator", draft);
  const std::string unit = upper(read_key(limit, key + ".default_value.denominator", draft).text);
  if (numerator.text.empty()) return {};
  return {draft.number(directive_of(numerator, key), numerator.text),
          is_among(unit, "MILLION 2")        ? 1'000'000U
          : is_among(unit, "TEN_THOUSAND 1") ? 10'000U
                                             : 100U};
}

// Reads a LocalRateLimit. The balancer has one bucket, which applies to all requests.
void read_rate_limit(const Value& limit, Draft& draft) {
  const Ratio enabled = read_fraction(limit, "filter_enabled", draft);
  const Ratio enforced = read_fraction(limit, "filter_enforced", draft);
  const Value& per_connection =
      read_key(limit, "local_rate_limit_per_downstream_connection", draft);
  const Value& bucket = read_key(limit, "token_bucket", draft);
  if (bucket.is(Value::Kind::null)) return;
  const Directive line = directive_of(bucket, "local_ratelimit.token_bucket");
  const auto tokens = [&](const char* key, std::uint64_t otherwise) {
    return has(bucket, key) ? draft.number(line, read_key(bucket, key, draft).text, ~0U)
                            : otherwise;
  };
  const std::uint64_t burst = tokens("max_tokens", 0);
  const std::uint64_t refill = tokens("tokens_per_fill", 1);
  const Directive interval_line{line.at,
                                {"fill_interval", read_key(bucket, "fill_interval", draft).text}};
  const Duration interval = time_of(interval_line, draft).value_or(Duration{});

  if (enabled.is_zero() || enforced.is_zero())
    return draft.note(line, Fate::taken, "no limit without filter_enabled and filter_enforced");
  if (std::min(enabled, enforced) < Ratio{1, 1} || is_true(per_connection) ||
      draft.has("rate_limit"))
    return draft.ignore(line, line.words[0], "the model has one bucket for all requests");
  // The option rate_limit.burst accepts no higher value.
  constexpr std::uint64_t max_burst = 1'000'000;
  if (burst == 0 || burst > max_burst || refill == 0 || interval.ns == 0)
    return draft.ignore(line, line.words[0], "a bucket needs a refill and 1 to 1,000,000 tokens");
  draft.take(line, "rate_limit.rate", json_of(to_text(Rate{refill, interval})));
  draft.take(line, "rate_limit.burst", std::to_string(burst));
  if (refill > burst)
    draft.note(line, Fate::approximated,
               "tokens arrive evenly, where some versions add them at once");
}

// Any of `scopes` may replace the filter's configuration, and the last one wins. A filter other
// than the router and the local rate limit stays unread.
void read_http_filter(const Value& filter, const std::vector<const Value*>& scopes, Draft& draft) {
  const std::string& name = at(filter, "name").text;
  const std::string& type = at(filter, "typed_config.@type").text;
  const bool is_limit = name.ends_with(".local_ratelimit") || type.ends_with(".LocalRateLimit");
  if (!is_limit && !name.ends_with(".router") && !type.ends_with(".Router")) return;
  read_key(filter, "name", draft);
  const Value* config = &at(filter, "typed_config");
  bool is_disabled = is_true(read_key(filter, "disabled", draft));
  for (const Value* scope : scopes) {
    if (const Value* own = read_key(*scope, "typed_per_filter_config", draft).find(name)) {
      list_as_harmless(*std::exchange(config, own), draft);
      is_disabled = false;
    }
  }
  if (is_disabled) return list_as_harmless(*config, draft);
  draft.inventory.mark_read(id_of(*config));
  if (is_limit) read_rate_limit(*config, draft);
}

// Returns the action, and all that is not harmless on the way from `value` down to it. A request
// passes all filters of a list, but only one of the listeners or routes.
std::string settings_around(const Value& value, const Value* action) {
  std::string settings;
  const bool is_list = value.is(Value::Kind::array);
  for (const Value& child : value.children) {
    const std::string& name = is_list ? at(child, "name").text : child.key;
    if (encloses(child, action) || child.key.ends_with("filters")) {
      settings += settings_around(child, action);
    } else if ((!is_list || value.key.ends_with("filters")) && !is_among(child.key, label_keys) &&
               rule_for(envoy_rules(), {name}).fate != Fate::harmless) {
      settings += child.key + to_json(child);
    }
  }
  return settings;
}

}  // namespace

// A route that matches any path takes the traffic that the others leave.
RouteChoice choice_of(const Resources::Route& route, const Value& root) {
  RouteChoice choice{route.action->at, at(*route.action, "stat_prefix").text, false,
                     settings_around(root, route.action)};
  for (const Value& entry : at(*route.host, "routes").children) {
    if (!encloses(entry, route.action)) continue;
    const Value& match = at(entry, "match");
    std::vector<Value> conditions = match.children;
    std::erase_if(conditions, [](const Value& each) { return each.key == "case_sensitive"; });
    for (const char* key : {"prefix", "path", "path_separated_prefix", "safe_regex.regex"})
      choice.name += at(match, key).text;
    choice.takes_remaining_traffic =
        conditions.size() == 1 && has(match, "prefix") && choice.name.size() <= 1;
  }
  return choice;
}

void read_route(const Resources::Route& route, Draft& draft) {
  const Value& action = *route.action;
  read_key(action, "cluster", draft);
  if (action.key != "route") {
    draft.pin_connections();
    draft.set("timeout", "\"3600s\"");
    return draft.note(directive_of(at(action, "stat_prefix"), "tcp_proxy"), Fate::taken,
                      "connections");
  }
  if (has(action, "timeout")) {
    const Directive line = directive_of(read_key(action, "timeout", draft), "route.timeout");
    const Duration time = time_of(line, draft).value_or(Duration{});
    draft.take(line, "timeout", time.ns > 0 ? json_of(time) : "\"3600s\"");
    if (time.ns == 0) draft.note(line, Fate::approximated, "an hour stands for no limit");
  }
  if (has(action, "retry_policy") && route.host != &action)
    list_as_harmless(at(*route.host, "retry_policy"), draft);
  const Value& policy = at(has(action, "retry_policy") ? action : *route.host, "retry_policy");
  if (!has(policy, "retry_on")) {  // The timeout of an attempt holds even without retries.
    if (has(policy, "per_try_timeout"))
      read_fields(at(policy, "per_try_timeout"), "retry_policy.per_try_timeout", draft);
    return list_as_harmless(policy, draft);
  }
  const bool lists_503 =
      std::ranges::contains(at(policy, "retriable_status_codes").children, "503", &Value::text);
  list_as_harmless(at(policy, "retriable_status_codes"), draft);
  Words conditions;
  const Value& retry_on = read_key(policy, "retry_on", draft);
  for (const std::string& word : split(retry_on.text, ", ")) {
    const std::size_t known = conditions.size();
    if (is_among(word, "5xx gateway-error reset")) conditions.push_back("reset");
    if (is_among(word, "5xx gateway-error reset")) conditions.push_back("timeout");
    if (is_among(word, "5xx gateway-error reset reset-before-request connect-failure"))
      conditions.push_back("connect");
    if (is_among(word, "5xx gateway-error") || (word == "retriable-status-codes" && lists_503))
      conditions.push_back("status");
    if (word == "unavailable")
      draft.note(directive_of(retry_on, "retry_policy.retry_on"), Fate::approximated,
                 "`unavailable` needs the status of gRPC, which the model's 503s lack");
    constexpr std::string_view of_other_errors =
        "retriable-status-codes retriable-4xx refused-stream cancelled deadline-exceeded internal "
        "resource-exhausted unavailable envoy-ratelimited http3-post-connect-failure";
    if (conditions.size() == known && !is_among(word, of_other_errors))
      draft.inventory.list({retry_on.at, word}, "retry_on " + word, rule_for({}, {}));
  }
  draft.take_conditions(directive_of(retry_on, "retry_policy.retry_on"), conditions);
  draft.set("retries", "1");
  // Without a circuit breaker that says otherwise, Envoy allows three retries at once.
  draft.set("retry_budget.share.min_concurrency", "3");
  for (const Value& each : at(policy, "retry_host_predicate").children) {
    if (!at(each, "name").text.ends_with("previous_hosts")) continue;
    const Value& list = read_key(policy, "retry_host_predicate", draft);
    read_key(each, "typed_config", draft);
    draft.take(directive_of(each, "retry_policy." + list.key), "reselections", "1");
  }
  // Without a predicate Envoy accepts every pick, and it takes 0 for its default of 1.
  const Value& picks = read_key(policy, "host_selection_retry_max_attempts", draft);
  if (!picks.text.empty()) {
    const Directive line = directive_of(picks, "retry_policy." + picks.key);
    const std::uint64_t count = std::max<std::uint64_t>(draft.number(line, picks.text, ~0U), 1);
    draft.has("reselections") ? draft.take(line, "reselections", std::to_string(count))
                              : draft.note(line, Fate::taken, "no effect without previous_hosts");
  }
  read_fields(policy, "retry_policy", draft);
}

void read_http_filters(const Resources::Route& route, Resources& resources, Draft& draft) {
  std::vector<const Value*> scopes;
  for (const Value* table : resources.tables) {
    if (encloses(*table, route.action)) scopes.push_back(table);
  }
  const std::string table_name = scopes.empty() ? "" : at(*scopes[0], "name").text;
  scopes.push_back(route.host);
  for (const Value& entry : at(*route.host, "routes").children) {
    if (encloses(entry, route.action)) scopes.push_back(&entry);
  }
  for (const Value* manager : resources.managers) {
    const bool names_table =
        !table_name.empty() && at(*manager, "rds.route_config_name").text == table_name;
    if (!names_table && !encloses(*manager, route.action)) continue;
    resources.chosen.push_back(manager);
    for (const Value& filter : read_key(*manager, "http_filters", draft).children)
      read_http_filter(filter, scopes, draft);
  }
}

}  // namespace ballast::importing::envoy
