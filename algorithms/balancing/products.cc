// The option `like`: the defaults of HAProxy, nginx and Envoy.
// scenarios/guide/how-to/other-tools.md lists them, and a test compares those of HAProxy and nginx
// with the real programs.
#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {
namespace {

void apply_product_defaults(Product product, BalancerConfig& config) {
  config.product = product;
  config.probe_interval = {};
  config.probe_schedule = ProbeSchedule::after_each;
  config.probe_phase = ProbePhase::random;
  config.key_form = KeyForm::text;
  switch (product) {
    case Product::haproxy:
    case Product::haproxy_2_6:
    case Product::haproxy_3_4:
      config.policy = {product == Product::haproxy_3_4 ? "random_draws" : "haproxy_round_robin"};
      config.probe_successes = 2;
      config.probe_type = ProbeType::connect;
      config.retries = 3;
      config.retry_on = {RetryOn::connect};
      config.retry_to = RetryTo::same;
      return;
    case Product::nginx:
      config.policy = {"smooth_weighted_round_robin"};
      config.max_fails = 1;
      config.keepalive_timeout = 60_s;
      // nginx has no limit but the number of servers. The option accepts no higher value.
      config.retries = 1'000;
      config.retry_on = {RetryOn::connect, RetryOn::reset, RetryOn::timeout};
      config.retry_to = RetryTo::untried;
      config.per_try_timeout = config.connect_timeout = 60_s;
      config.queue_timeout = Duration{};
      config.all_backups = true;
      return;
    case Product::envoy:
      config.policy = {"edf_weighted_round_robin"};
      config.timeout = 15_s;
      config.retry_to = RetryTo::anew;
      config.connect_timeout = 5_s;
      config.panic_threshold = {1, 2};
      config.max_in_flight = config.keepalive = 1'024;
      config.all_backups = true;
      return;
  }
}

// Selects the policy as if the scenario said {"policy": {name: option}}.
void set_policy(const std::string& name, Value option, BalancerConfig& config, Reader& r) {
  Value policy{Value::Kind::object};
  option.key = name;
  policy.children.push_back(std::move(option));
  read(policy, config.policy, r);
}

// Sets the options whose defaults follow from others, unless `given` has them.
void derive_defaults(Product product, const Value& given, BalancerConfig& config, Reader& r) {
  const auto is_unset = [&](std::string_view key) { return given.find(key) == nullptr; };
  const bool has_connect_timeout = config.connect_timeout > Duration{};
  const bool derives_probe_connect_timeout = config.probe_timeout &&
                                             config.probe_interval > Duration{} &&
                                             is_unset("probe_connect_timeout");
  if (product == Product::envoy) {
    if (config.retries > 0 && is_unset("backoff")) config.backoff.emplace();
    if (config.backoff && !is_unset("backoff") && given.find("backoff")->find("max") == nullptr)
      config.backoff->max = std::min(config.backoff->base, Duration::max() / 10) * 10;
    if (derives_probe_connect_timeout && has_connect_timeout)
      config.probe_connect_timeout = std::min(config.connect_timeout, *config.probe_timeout);
    return;
  }
  const std::string policy = is_unset("policy") ? "" : given.find("policy")->text;
  if (policy == "random")
    config.policy = {product == Product::nginx ? "weighted_random" : "random_draws"};
  if (product != Product::nginx) {
    if (is_unset("turnaround"))
      config.turnaround = has_connect_timeout ? std::min(1_s, config.connect_timeout) : 1_s;
    if (is_unset("queue_timeout") && has_connect_timeout)
      config.queue_timeout = config.connect_timeout;
    if (derives_probe_connect_timeout) {
      config.probe_connect_timeout = has_connect_timeout
                                         ? std::min(config.connect_timeout, config.probe_interval)
                                         : config.probe_interval;
    }
    if (policy == "random" && product != Product::haproxy_3_4)
      set_policy("random_draws",
                 {.kind = Value::Kind::object,
                  .children = {{.kind = Value::Kind::boolean, .key = "by_rate"}}},
                 config, r);
    // In HAProxy only max_connections fills a server, so the policy's own limit is set
    // out of reach.
    if (policy == "first") set_policy(policy, {Value::Kind::number, false, "1000000"}, config, r);
    // Since HAProxy 3.2, leastconn breaks ties at random.
    if (policy == "leastconn" && product == Product::haproxy_3_4)
      set_policy("least_connections", {Value::Kind::string, false, "haproxy"}, config, r);
  }
  // Neither HAProxy nor nginx limits a whole request, so the timeout must cover all attempts.
  if (!is_unset("timeout")) return;
  // An hour stands for a wait without a limit, and keeps the timeout from overflowing.
  constexpr Duration max_wait = 3'600_s;
  const Duration answer_wait =
      config.per_try_timeout > Duration{} ? config.per_try_timeout : max_wait;
  const Duration queue_wait =
      !config.limits_connections() ? Duration{} : config.queue_timeout.value_or(max_wait);
  Duration longest_attempt;
  for (const Duration part : {answer_wait, queue_wait, config.connect_timeout, config.turnaround}) {
    longest_attempt += std::min(part, max_wait);
  }
  config.timeout = longest_attempt * (config.retries + 1);
}

// Takes back each default of the product that has no effect, because only the user's own options
// should get notes. The conditions of these options need no peers.
void drop_unused_defaults(const Value& given, BalancerConfig& config) {
  constexpr std::string_view options[] = {
      "key_form", "all_backups", "probe_type",    "probe_successes", "probe_phase",      "retry_on",
      "retry_to", "turnaround",  "queue_timeout", "keepalive",       "keepalive_timeout"};
  const BalancerConfig usual;
  BalancerConfig::fields.each([&](const auto& option) {
    if (std::ranges::count(options, option.name) > 0 && given.find(option.name) == nullptr &&
        !why_not(option.conditions, config, Peers{}).empty())
      config.*option.member = usual.*option.member;
  });
}

}  // namespace

// The fields are read twice: first to find `like`, and then to override its defaults with the
// user's values. `like` is then cleared, because the options now hold its defaults.
bool read(const Value& v, BalancerConfig& out, Reader& r, const Limits&) {
  if (!read_fields(v, r, out, BalancerConfig::fields)) return false;
  if (const std::optional<Product> product = out.like) {
    apply_product_defaults(*product, out);
    read_fields(v, r, out, BalancerConfig::fields);
    derive_defaults(*product, v, out, r);
    drop_unused_defaults(v, out);
    out.like.reset();
  }
  return accept_unless(out.problem(), v, r);
}

}  // namespace ballast::balancing
