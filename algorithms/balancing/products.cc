// The option `like`: the defaults of HAProxy, nginx and Envoy. scenarios/guide/proxies.md lists
// them, and a test holds the first two to the real programs.
#include <algorithm>

#include "algorithms/balancing/balancer.h"

namespace ballast::balancing {
namespace {

constexpr Duration second{second_ns};

void take_defaults(Product product, BalancerConfig& config) {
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
      config.keepalive_timeout = second * 60;
      config.retries = 1'000;
      config.retry_on = {RetryOn::connect, RetryOn::reset, RetryOn::timeout};
      config.retry_to = RetryTo::untried;
      config.per_try_timeout = config.connect_timeout = second * 60;
      config.queue_timeout = Duration{};
      config.all_backups = true;
      return;
    case Product::envoy:
      config.policy = {"edf_weighted_round_robin"};
      config.timeout = second * 15;
      config.connect_timeout = second * 5;
      config.panic_threshold = {1, 2};
      config.max_in_flight = config.keepalive = 1'024;
      config.all_backups = true;
      return;
  }
}

// Gives the policy `name` its first option.
void set_policy(const std::string& name, Value option, BalancerConfig& config, Reader& r) {
  Value policy{Value::Kind::object};
  option.key = name;
  policy.children.push_back(std::move(option));
  read(policy, config.policy, r);
}

// Sets the options whose defaults follow from others, unless `given` has them.
void derive_defaults(Product product, const Value& given, BalancerConfig& config, Reader& r) {
  const auto lacks = [&](std::string_view key) { return given.find(key) == nullptr; };
  const bool has_connect_timeout = config.connect_timeout > Duration{};
  const bool limits_probes = has_connect_timeout && config.probe_timeout &&
                             config.probe_interval > Duration{} && lacks("probe_connect_timeout");
  if (product == Product::envoy) {
    if (config.retries > 0 && lacks("backoff")) config.backoff.emplace();
    if (limits_probes)
      config.probe_connect_timeout = std::min(config.connect_timeout, *config.probe_timeout);
    return;
  }
  const std::string policy = lacks("policy") ? "" : given.find("policy")->text;
  if (policy == "random")
    config.policy = {product == Product::nginx ? "weighted_random" : "random_draws"};
  if (product != Product::nginx) {
    if (lacks("turnaround"))
      config.turnaround = has_connect_timeout ? std::min(second, config.connect_timeout) : second;
    if (lacks("queue_timeout") && has_connect_timeout)
      config.queue_timeout = config.connect_timeout;
    if (limits_probes)
      config.probe_connect_timeout = std::min(config.connect_timeout, config.probe_interval);
    if (policy == "random" && product != Product::haproxy_3_4)
      set_policy("random_draws",
                 {.kind = Value::Kind::object,
                  .children = {{.kind = Value::Kind::boolean, .key = "by_rate"}}},
                 config, r);
    // Only max_connections fills a server. Since 3.2, ties of leastconn go at random.
    if (policy == "first") set_policy(policy, {Value::Kind::number, false, "1000000"}, config, r);
    if (policy == "leastconn" && product == Product::haproxy_3_4)
      set_policy("least_connections", {Value::Kind::string, false, "haproxy"}, config, r);
  }
  // Neither product limits a whole request, so the timeout must not end one early.
  if (!lacks("timeout")) return;
  constexpr Duration most = second * 3'600;
  const Duration answer = config.per_try_timeout > Duration{} ? config.per_try_timeout : most;
  const Duration queue =
      !config.limits_connections() ? Duration{} : config.queue_timeout.value_or(most);
  Duration attempt;
  for (const Duration part : {answer, queue, config.connect_timeout, config.turnaround}) {
    attempt += std::min(part, most);
  }
  config.timeout = attempt * (config.retries + 1);
}

// Visits the options, among those that `like` sets, that the others leave without effect.
template <class Visit>
void each_unused_rule(const BalancerConfig& config, Visit visit) {
  using C = BalancerConfig;
  if (config.retries == 0 && config.max_fails == 0) visit("retry_on", &C::retry_on, "retries is 0");
  if (config.retries == 0 && config.backups == 0) visit("retry_to", &C::retry_to, "retries is 0");
  if (config.retries == 0 || config.retry_to == RetryTo::any || config.retry_to == RetryTo::untried)
    visit("turnaround", &C::turnaround, "no retry goes to the same endpoint; see retry_to");
  if (!config.limits_connections())
    visit("queue_timeout", &C::queue_timeout, "no request waits without max_connections");
  if (config.connections) visit("keepalive", &C::keepalive, "each client has its own connections");
  if (config.keepalive == 0) visit("keepalive_timeout", &C::keepalive_timeout, "keepalive is 0");
  if (config.probe_interval == Duration{} ||
      (config.probes_in_rounds() && config.probe_type == ProbeType::connect))
    visit("probe_type", &C::probe_type, "probe_interval is 0");
  if (config.backups == 0) visit("all_backups", &C::all_backups, "backups is 0");
  if (config.probe_interval == Duration{})
    visit("probe_successes", &C::probe_successes, "probe_interval is 0");
  if (config.probe_interval == Duration{} || config.probes_in_rounds()) {
    visit("probe_phase", &C::probe_phase,
          "this option needs a probe_interval, and the probe_schedule after_each");
  }
  if (make_policy(config.policy)->input() == PolicyInput::nothing)
    visit("key_form", &C::key_form, "the policy hashes nothing");
}

}  // namespace

void note_unused_rules(const BalancerConfig& config, const Notes& notes) {
  each_unused_rule(config, [&](std::string_view option, auto, std::string_view why) {
    notes.unused({option}, why);
  });
  if (config.product == Product::envoy)
    notes.add("like", "follows Envoy's manual and source; no real Envoy has been run beside it");
}

// The options that `like` has set stand for themselves, so a written scenario needs no `like`.
bool read(const Value& v, BalancerConfig& out, Reader& r, const Limits&) {
  if (!read_fields(v, r, out, BalancerConfig::fields)) return false;
  if (const std::optional<Product> product = out.like) {
    take_defaults(*product, out);
    read_fields(v, r, out, BalancerConfig::fields);
    derive_defaults(*product, v, out, r);
    // Only the user's own options should get notes.
    each_unused_rule(out, [&](std::string_view option, auto member, std::string_view) {
      if (v.find(option) == nullptr) out.*member = BalancerConfig{}.*member;
    });
    out.like.reset();
  }
  return accept_unless(out.problem(), v, r);
}

}  // namespace ballast::balancing
