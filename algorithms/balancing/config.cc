// Tells the simulator what the options of balancers and endpoints mean, and makes their notes.
#include <algorithm>
#include <charconv>
#include <numeric>

#include "algorithms/balancing/balancer.h"
#include "algorithms/balancing/endpoint.h"
#include "algorithms/balancing/inference/workload.h"
#include "algorithms/common/hashing.h"
#include "sim/base/mean.h"
#include "sim/base/text.h"
#include "sim/protocol/host/registry.h"

namespace ballast::balancing {
namespace {

// A lower cap makes sweeps shorter, but gives a balancer less time to recover from a fault.
constexpr Duration max_product_inactivity_timeout = 10_s;
// The other intervals and timeouts of probes have the same lower limit.
constexpr Duration min_probe_interval = 1_us;
// The summary is a single line, which a longer list would make hard to read.
constexpr std::size_t max_listed_ring_shares = 20;

// Returns the mean service time of the fastest chosen group of endpoints, if that is known.
template <class IsChosen>
std::optional<Duration> fastest_service(const Peers& peers, IsChosen is_chosen) {
  std::optional<Duration> fastest;
  for (const PeerGroup& group : peers.groups) {
    const auto* endpoint = group.options<EndpointConfig>();
    if (endpoint == nullptr || !is_chosen(group)) continue;
    if (!endpoint->kinds.empty()) return std::nullopt;
    fastest = std::min(fastest.value_or(Duration::max()), mean_of(endpoint->service));
  }
  return fastest;
}

// A timeout below the service time fails most requests, and nothing else in the output would
// name the cause.
void note_short_timeout(const BalancerConfig& config, const Peers& peers, const Notes& notes) {
  if (config.mode == Mode::direct) return;
  const std::string timeout_is = "is " + to_text(config.timeout);
  if (peers.job_model == InferenceWorkload::name && config.timeout == BalancerConfig{}.timeout) {
    return notes.add("short_timeout", "timeout",
                     timeout_is + " for a whole answer; a language model often needs longer");
  }
  if (fastest_service(peers, [](const PeerGroup& each) { return each.is_member; }) > config.timeout)
    notes.add("short_timeout", "timeout",
              timeout_is + ", less than the mean service time of every endpoint");
}

void note_short_timeout(const CallOptions& call, const Peers& peers, const Notes& notes) {
  const std::span<const std::string> behind = peers.find(call.to)->members;
  const auto serves_call = [&](const PeerGroup& each) {
    return std::ranges::count(behind, each.name) > 0;
  };
  if (fastest_service(peers, serves_call) <= call.attempt_timeout()) return;
  notes.add("short_timeout", call.attempt_timeout() == call.timeout ? "timeout" : "per_try_timeout",
            formatted("is {}, less than the mean service time of {}", call.attempt_timeout(),
                      in_quotes(call.to)));
}

// Returns the first option in use that depends on the outcome of requests, or an empty string.
std::string_view first_proxy_only_option(const BalancerConfig& config) {
  const std::pair<std::string_view, bool> options[] = {
      {"retries", config.retries > 0},
      {"hedge", config.hedge.has_value()},
      {"per_try_timeout", config.per_try_timeout > Duration{}},
      {"cancel", config.cancel},
      {"propagate_deadline", config.propagate_deadline},
      {"connect_timeout", config.connect_timeout > Duration{}},
      {"max_fails", config.max_fails > 0},
      {"max_connections", !config.max_connections.empty()},
      {"total_connections", config.total_connections > 0},
      {"max_accepted", config.max_accepted > 0},
      {"observe", config.observe.has_value()},
      {"connections", config.connections.has_value()},
      {"max_in_flight", config.max_in_flight > 0},
      {"breaker", config.breaker.has_value()},
      {"throttle", config.throttle.has_value()},
      {"limiter", config.concurrency_limiter.has_value()},
      {"outlier", config.outlier.has_value()},
      {"autoscale", config.autoscale.has_value()}};
  for (const auto& [option, is_set] : options) {
    if (is_set) return option;
  }
  return {};
}

// The defaults of one key and one client would send all requests to one endpoint.
void note_hashed_values(const BalancerConfig& config, const Peers& peers, const Notes& notes) {
  if (make_policy(config.policy)->input() != PolicyInput::keys || !peers.own().gets_workload)
    return;
  if (config.hash_on == HashOn::key && peers.has_one_key) {
    notes.add("one_hashed_value", "policy",
              "hashes the key, and workload.keys is 1, so one server gets all requests");
  } else if (config.hash_on == HashOn::client && peers.clients == 1) {
    notes.add("one_hashed_value", "hash_on",
              "is client, and workload.clients is 1, so one server gets all requests");
  }
}

// Returns the members of the group's first balancer, without that balancer itself.
std::vector<NodeId> endpoints_of(const Peers& peers) {
  std::vector<NodeId> endpoints = peers.members();
  std::erase(endpoints, peers.own().nodes.front());
  return endpoints;
}

// Returns the endpoints as they are at the start of a run. Their addresses point into `config`.
std::vector<Host> hosts_of(const BalancerConfig& config, const Peers& peers) {
  std::vector<Host> hosts;
  for (const NodeId node : endpoints_of(peers)) {
    const std::size_t i = hosts.size();
    hosts.push_back(
        {.node = node, .weight = config.weights.empty() ? 1 : config.weights[i], .up = true});
    if (!config.addresses.empty()) hosts[i].address = config.addresses[i];
  }
  for (Host& host : hosts) host.up = std::ranges::count(config.disabled, host.node) == 0;
  for (Host& backup : std::span(hosts).last(config.backups)) backup.up = false;
  return hosts;
}

// Replaces the random generator outside a run. A hash policy needs no random numbers while every
// endpoint is idle.
struct NoRandomness {
  static std::uint64_t choose(std::uint64_t) { return 0; }
};

}  // namespace

Traits BalancerConfig::traits() const {
  Traits traits{.inactivity_timeout = timeout,
                .longest_round_trip = timeout,
                .forwarding = mode == Mode::direct ? Forwarding::direct : Forwarding::proxy,
                .repeats_requests = retries > 0 || hedge};
  // An autoscaler needs an interval and a start-up to replace an endpoint. That must fit into the
  // quiet period after random faults, which lasts ten inactivity timeouts.
  if (autoscale) {
    constexpr std::int64_t quiet_timeouts = 10;
    traits.inactivity_timeout = std::max(
        timeout, autoscale->interval / quiet_timeouts + autoscale->startup_time / quiet_timeouts);
  }
  if (per_try_timeout > Duration{}) traits.longest_round_trip = std::min(timeout, per_try_timeout);
  traits.uses_tcp = product || probe_type == ProbeType::connect || connect_timeout > Duration{} ||
                    probe_connect_timeout || connections || keepalive > 0;
  if (max_connections.empty() != (total_connections == 0))
    traits.queueing_option = total_connections > 0 ? "total_connections" : "max_connections";
  if (max_accepted > 0 && !limits_connections()) traits.queueing_option = "max_accepted";
  // A high threshold means panic even while most members are up.
  traits.ignores_health = probe_type == ProbeType::connect || probe_interval == Duration{} ||
                          Ratio{1, 2} < panic_threshold;
  // Probes do not move a long-lived connection away from a dead member, unless they end it.
  traits.ignores_health |= connections && on_marked_down == OnMarkedDown::leave_requests;
  // HAProxy and nginx have no timeout for a whole request, so `timeout` may be hours. Random faults
  // and the wait for progress scale with the inactivity timeout, so it needs a cap.
  if (!picks_retries_freely() && !autoscale) {
    traits.inactivity_timeout = std::min(traits.longest_round_trip, max_product_inactivity_timeout);
    traits.holds_places = traits.longest_round_trip > traits.inactivity_timeout &&
                          (limits_connections() || max_accepted > 0 || max_in_flight > 0 ||
                           concurrency_limiter || breaker);
  }
  for (const TimeoutOption& each : timeouts({}))
    traits.longest_round_trip = std::min(traits.longest_round_trip, each.shortest_wait);
  return traits;
}

Duration BalancerConfig::wait_before_retry() const {
  return retries > 0 && per_try_timeout > Duration{} ? per_try_timeout : Duration::max();
}

std::vector<TimeoutOption> BalancerConfig::timeouts(const Peers&) const {
  const Wide rounds_ns = std::min(static_cast<Wide>(probe_interval.ns) * probe_failures,
                                  static_cast<Wide>(Duration::max().ns));
  const Duration probe_wait = probes_in_rounds() ? Duration{static_cast<std::int64_t>(rounds_ns)}
                                                 : probe_timeout.value_or(probe_interval);
  std::vector<TimeoutOption> all{
      {"timeout", timeout},
      {"per_try_timeout", per_try_timeout},
      {"connect_timeout", connect_timeout},
      {"probe_connect_timeout", probe_connect_timeout.value_or(Duration{})},
      {probe_timeout && !probes_in_rounds() ? "probe_timeout" : "probe_interval", probe_wait}};
  std::erase_if(all, [](const TimeoutOption& each) { return each.shortest_wait == Duration{}; });
  return all;
}

// With 50 tokens, a Poisson stream at 95 % of the rate loses fewer than one request in a thousand.
void BalancerConfig::shrink_reserves() {
  if (rate_limit) rate_limit->burst = std::min<std::uint64_t>(rate_limit->burst, 50);
}

std::string BalancerConfig::problem() const {
  if (probe_interval > Duration{} && probe_interval < min_probe_interval)
    return "probe_interval must be at least 1us, or 0s for no probes";
  if (probes_in_rounds() && (observe || probe_type == ProbeType::connect))
    return "observe and the probe_type connect need the probe_schedule after_each";
  if (observe && probe_interval == Duration{}) return "observe needs a probe_interval";
  if (connections && limits_connections())
    return std::string(total_connections > 0 ? "total" : "max") +
           "_connections cannot be combined with connections";
  if (hedge && (connections || limits_connections() || !picks_retries_freely())) {
    return "hedge needs a free choice for each copy: no connections, no max_connections, and "
           "retry_to any or anew";
  }
  return {};
}

std::string BalancerConfig::validate(const Peers& peers) const {
  if (const std::string_view option = first_proxy_only_option(*this);
      mode == Mode::direct && !option.empty()) {
    return std::string(option) +
           " needs the mode proxy: in the mode direct the balancer sees no answers";
  }
  const std::size_t endpoints = endpoints_of(peers).size();
  if (endpoints == 0)
    return R"(policy has no endpoint to pick; name their groups beside "algorithm", )"
           R"(as in "members": ["web"])";
  const std::string disabling_option = autoscale          ? "autoscale"
                                       : backups > 0      ? "backups"
                                       : disabled.empty() ? ""
                                                          : "disabled";
  for (const PeerGroup& group : peers.groups) {
    if (!group.is_member || &group == &peers.own()) continue;
    if (probe_type >= ProbeType::primary &&
        group.algorithm->has_messages_of(*peers.own().algorithm))
      return "probe_type asks for a role, but the nodes of " + in_quotes(group.name) + " have none";
    if (disabling_option.empty() || group.serves(Operation::work)) continue;
    return disabling_option +
           " needs members that serve jobs, each on its own; it could switch off the node of " +
           in_quotes(group.name) + " that has the data or leads";
  }
  if (!weights.empty() && weights.size() != endpoints) {
    return "weights has " + std::to_string(weights.size()) + " weights for " +
           std::to_string(endpoints) + " endpoints";
  }
  const auto wrong_count = [&](const char* option, std::size_t count) {
    return std::string(option) + " has " + std::to_string(count) + " values for " +
           std::to_string(endpoints) + " endpoints";
  };
  if (!addresses.empty() && addresses.size() != endpoints)
    return wrong_count("addresses", addresses.size());
  if (max_connections.size() > 1 && max_connections.size() != endpoints)
    return wrong_count("max_connections", max_connections.size());
  if (backups >= endpoints) return "backups must leave at least one other endpoint";
  if (backups > 0 && autoscale) return "backups cannot be combined with autoscale";
  if (!disabled.empty() && autoscale) return "disabled cannot be combined with autoscale";
  for (const NodeId node : disabled) {
    if (std::ranges::count(endpoints_of(peers), node) == 0)
      return "disabled names " + to_text(node) + ", which is no endpoint of this balancer";
  }
  const std::uint64_t weight =
      weights.empty() ? endpoints
                      : std::accumulate(weights.begin(), weights.end(), std::uint64_t{0});
  const std::string problem = make_policy(policy)->validate(endpoints, weight);
  return problem.empty() ? "" : "policy." + problem;
}

std::string BalancerConfig::connect(const Peers& peers) {
  prompts = prompts_of(peers);
  key_names = peers.key_names;
  sidecar_members.clear();
  remembering_members.clear();
  for (const PeerGroup& group : peers.groups) {
    const auto* endpoint = group.options<EndpointConfig>();
    if (group.is_member && endpoint != nullptr && (endpoint->cache || endpoint->warm_up))
      remembering_members.append_range(group.nodes);
    if (!group.is_member || group.algorithm->has_messages_of(*peers.own().algorithm)) continue;
    sidecar_members.insert(sidecar_members.end(), group.nodes.begin(), group.nodes.end());
  }
  return {};
}

bool BalancerConfig::can_reach(std::size_t goal) const {
  switch (static_cast<BalancerGoal>(goal)) {
    case BalancerGoal::nobody_up:
      // In panic mode, all endpoints count as up.
      return panic_threshold.is_zero();
    case BalancerGoal::endpoint_ejected:
    case BalancerGoal::endpoint_returned:
      return probe_interval > Duration{};
    case BalancerGoal::request_lost:
      // A random kill seldom hits an endpoint while it has a request, so kills alone do not reach
      // this goal reliably.
      return mode == Mode::proxy && on_marked_down == OnMarkedDown::end_requests &&
             probe_interval > Duration{};
    case BalancerGoal::request_retried:
      return retries > 0;
    default:
      return mode == Mode::proxy;
  }
}

// Lists each endpoint's share of the hash ring, or only the extremes if there are many endpoints.
std::string BalancerConfig::summary(const Peers& peers) const {
  const std::vector<Host> hosts = hosts_of(*this, peers);
  const std::vector<std::uint64_t> shares = make_policy(policy)->ring_shares(hosts);
  if (shares.empty()) return {};
  // Shares are in millionths, and are rounded to tenths of a per cent.
  const auto share_text = [&](std::size_t i) {
    return to_text(hosts[i].node) + " " +
           fixed_point(static_cast<std::int64_t>((shares[i] + 500) / 1'000), 1) + " %";
  };
  if (shares.size() > max_listed_ring_shares) {
    const auto [least, most] = std::minmax_element(shares.begin(), shares.end());
    return "shares of the ring: from " +
           share_text(static_cast<std::size_t>(least - shares.begin())) + " to " +
           share_text(static_cast<std::size_t>(most - shares.begin()));
  }
  std::string text = "shares of the ring: ";
  for (std::size_t i = 0; i < shares.size(); ++i) text += (i == 0 ? "" : ", ") + share_text(i);
  return text;
}

KeyMap BalancerConfig::route(const Peers& peers, std::span<const std::string> keys,
                             std::span<const NodeId> down) const {
  const std::unique_ptr<Policy> picker = make_policy(policy);
  if (!picker->hashes())
    return {{}, {}, "the policy " + policy.text + " does not pick by a hash of the key"};
  KeyMap map;
  std::vector<Host> hosts = hosts_of(*this, peers);
  std::vector<Candidate> up;
  for (Host& host : hosts) {
    host.up = host.up && std::ranges::count(down, host.node) == 0;
    if (host.up) up.push_back({static_cast<std::uint32_t>(map.servers.size()), 0, host.weight});
    map.servers.push_back({host.node, std::string(host.address)});
  }
  if (up.empty()) return {{}, {}, "no endpoint is left, apart from backups"};
  NoRandomness no_randomness;
  std::string buffer;
  picker->changed(Change(hosts, up, peers.own().nodes.front(), no_randomness));
  for (const std::string& key : keys) {
    Pick pick(up, no_randomness);
    const auto [end, error] = std::from_chars(key.data(), key.data() + key.size(), pick.key);
    const bool is_number = error == std::errc{} && end == key.data() + key.size();
    pick.key_text = hashed_bytes(is_number && !peers.key_names ? nullptr : &key, pick.key, buffer);
    map.places.push_back(picker->pick(pick).endpoint);
  }
  return map;
}

std::string BalancerConfig::why_unweighted() const {
  if (make_policy(policy)->weighing() != Weighing::none) return {};
  return "the policy " + policy.text +
         " ignores weights; smooth_weighted_round_robin and least_request use them";
}

std::string BalancerConfig::why_weights_are_fixed() const {
  if (make_policy(policy)->weighing() != Weighing::configured) return why_unweighted();
  return "the policy " + policy.text + " keeps to the configured weights";
}

bool BalancerConfig::has_member_without_sidecar(const Peers& peers) const {
  return sidecar_members.size() != endpoints_of(peers).size();
}

void BalancerConfig::notes(const Peers& peers, Notes notes) const {
  note_backoff(notes);
  if (hedge && hedge->delay > timeout) {
    notes.add("hedge_after_timeout", "hedge.delay",
              "exceeds timeout, so only a failure sends a copy");
  }
  if (product == Product::envoy)
    notes.add("product_not_validated", "like",
              "follows Envoy's manual, source and tests; no real Envoy has been run beside it");
  if (mode == Mode::direct && make_policy(policy)->input() == PolicyInput::anything) {
    notes.add("policy_sees_no_load", "policy",
              "finds every endpoint idle: in the mode direct the balancer sees no answers");
  }
  note_short_timeout(*this, peers, notes);
  const std::size_t endpoints = endpoints_of(peers).size();
  if (endpoints > 1) note_hashed_values(*this, peers, notes);
  const auto is_member = [](const PeerGroup& each) { return each.is_member; };
  if (hedge && hedge->delay == HedgeOptions{}.delay &&
      fastest_service(peers, is_member) >= hedge->delay) {
    notes.add(
        "short_hedge_delay", "hedge.delay",
        formatted("is {}, no more than the mean service time, so many requests are sent twice",
                  hedge->delay));
  }
  if (outlier && outlier->rule == EjectionRule::within_share && endpoints > 0 &&
      outlier->max_share < Ratio{1, endpoints})
    notes.add("no_ejection_allowed", "outlier.max_share",
              formatted("is less than one of the {} servers, so none is ever ejected", endpoints));
  if (peers.has_detector && !probes_in_rounds())
    notes.add("detector_ignored", "probe_schedule",
              "is not rounds, so the balancer ignores the failure_detector");
}

Traits EndpointConfig::traits() const {
  Traits traits{.independent_nodes = true, .answers_http = true};
  traits.schedules_incident = drain && (drain->from > Duration{} || drain->lasts < Duration::max());
  if (!shared_resource) traits.queueing_option = "concurrency";
  for (const CallOptions& call : calls) {
    traits.inactivity_timeout = std::max(traits.inactivity_timeout, call.timeout);
    traits.longest_round_trip = std::min(traits.longest_round_trip, call.attempt_timeout());
  }
  return traits;
}

std::string EndpointConfig::connect(const Peers& peers) {
  std::vector<std::string> problems;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (const std::string problem = calls[i].connect(peers); !problem.empty())
      problems.push_back(formatted("calls[{}].{}", i, problem));
  }
  return joined(problems, "; ");
}

std::vector<Callee> EndpointConfig::callees() const {
  std::vector<Callee> all;
  for (const CallOptions& call : calls)
    all.push_back({call.to, call.count, call.probability, call.optional});
  return all;
}

Duration EndpointConfig::wait_before_retry() const {
  Duration shortest = Duration::max();
  for (const CallOptions& call : calls) {
    if (call.retries > 0) shortest = std::min(shortest, call.attempt_timeout());
  }
  return shortest;
}

std::vector<TimeoutOption> EndpointConfig::timeouts(const Peers& peers) const {
  std::vector<TimeoutOption> all;
  for (const CallOptions& call : calls) {
    all.push_back({.option = "calls",
                   .shortest_wait = call.attempt_timeout(),
                   .path = request_path(peers.own().nodes, call.servers, peers)});
  }
  return all;
}

void EndpointConfig::notes(const Peers& peers, Notes notes) const {
  if (cache && peers.has_one_key) {
    notes.add("one_cached_key", "cache",
              "is hit by nearly every request, because workload.keys is 1; give the workload keys");
  } else if (cache && calls.empty()) {
    notes.add("nothing_cached", "cache", "saves no work, because a hit skips only the calls");
  }
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Notes own = notes.within(formatted("calls.{}", i), calls[i]);
    calls[i].notes(own);
    note_short_timeout(calls[i], peers, own);
    const bool has_parallel_neighbour =
        (i > 0 && calls[i - 1].parallel) || (i + 1 < calls.size() && calls[i + 1].parallel);
    if (calls[i].count == 1 && !has_parallel_neighbour)
      own.unused({"parallel"}, "count is 1, and no neighbouring call is parallel too");
  }
}

}  // namespace ballast::balancing
