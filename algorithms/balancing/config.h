// The options of a balancer. balancer.h describes what it does with them.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/balancing/admission.h"
#include "algorithms/balancing/autoscaler.h"
#include "algorithms/balancing/inference/workload.h"
#include "algorithms/balancing/messages.h"
#include "algorithms/balancing/options.h"
#include "algorithms/balancing/outlier.h"
#include "algorithms/balancing/policy.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::balancing {

// Selects one of the mutants in mutants.cc.
using BalancerBug = MutantOption<struct BalancerBugTag>;

// Says whether an answer passes through the balancer, or goes straight to the client.
BALLAST_ENUM(Mode, proxy, direct);
// These two select what a hash policy reads from a request, and how that is turned into bytes.
BALLAST_ENUM(HashOn, key, client);
BALLAST_ENUM(KeyForm, binary, text, path, address);
// Probes begin with the run, or at a random moment of the first interval.
BALLAST_ENUM(ProbePhase, fixed, random);
// Endpoints are probed all at once, or each an interval after its last probe has ended.
BALLAST_ENUM(ProbeSchedule, rounds, after_each);
BALLAST_ENUM(OnMarkedDown, leave_requests, end_requests);

enum class Product : std::uint8_t { haproxy, haproxy_2_6, haproxy_3_4, nginx, envoy };
constexpr auto enumerators(Product) {
  return std::array<std::string_view, 5>{"haproxy", "haproxy 2.6", "haproxy 3.4", "nginx", "envoy"};
}

// The table `fields` below documents each option.
struct BalancerConfig : AlgorithmConfig, RetryOptions {
  PolicyChoice policy{"round_robin"};
  std::vector<std::uint64_t> weights;
  Duration probe_interval = 100_ms;
  std::uint64_t probe_failures = 3;
  BalancerBug bug = {};
  std::optional<HedgeOptions> hedge;
  // Whether the balancer sends a Cancel for an attempt that has timed out.
  bool cancel = false;
  // The policy may pick again this often if it picks an endpoint that the request has tried.
  std::uint32_t reselections = 0;
  std::uint32_t max_in_flight = 0;
  std::optional<RateLimitOptions> rate_limit;
  std::optional<BreakerOptions> breaker;
  std::optional<ThrottleOptions> throttle;
  std::optional<LimiterOptions> concurrency_limiter;
  std::optional<OutlierOptions> outlier;
  std::optional<SlowStartOptions> slow_start;
  // While less than this share of the endpoints is available, their health is ignored.
  Ratio panic_threshold;
  std::optional<AutoscaleOptions> autoscale;
  Mode mode = Mode::proxy;
  HashOn hash_on = HashOn::key;
  // read() applies the defaults of this product and then clears the field; see products.cc.
  std::optional<Product> like;
  std::vector<std::string> addresses;
  KeyForm key_form = KeyForm::binary;
  std::uint32_t backups = 0;
  // Whether all backups take over together, or only the first that is up.
  bool all_backups = false;
  bool takeover_stalls_queue = false;
  std::vector<NodeId> disabled;
  std::uint64_t probe_successes = 1;
  ProbeSchedule probe_schedule = ProbeSchedule::rounds;
  ProbePhase probe_phase = ProbePhase::fixed;
  std::optional<Duration> probe_timeout;
  std::optional<Duration> probe_connect_timeout;
  std::optional<Duration> probe_fast_interval;
  std::optional<Duration> probe_down_interval;
  OnMarkedDown on_marked_down = OnMarkedDown::leave_requests;
  std::uint32_t max_fails = 0;
  Duration fail_timeout = 10_s;
  Duration connect_timeout;
  // After a refused connection, a retry at the same endpoint waits this long.
  Duration turnaround;
  std::vector<std::uint32_t> max_connections;
  std::optional<Duration> queue_timeout;
  std::optional<ConnectionOptions> connections;
  // Up to this many idle connections to each endpoint stay open.
  std::uint32_t keepalive = 0;
  bool shares_keepalive = false;
  std::optional<Duration> keepalive_timeout;
  ProbeType probe_type = ProbeType::status;
  // With this option, failed requests count against an endpoint's probes.
  std::optional<ObserveOptions> observe;
  // These three limit the requests that wait for one endpoint, those in progress at all endpoints
  // together, and all that wait in the balancer.
  std::uint32_t max_queue = 0;
  std::uint32_t total_connections = 0;
  std::optional<std::uint32_t> max_pending;
  std::uint32_t max_accepted = 0;
  std::optional<std::uint32_t> backlog;
  // Remembers the value of `like` after read() has cleared it.
  std::optional<Product> product;

  bool limits_connections() const { return !max_connections.empty() || total_connections > 0; }
  // HAProxy's leastconn fills the queues of the endpoints before its own.
  bool queues_at_endpoints() const {
    return max_queue > 0 && (policy.text == "leastconn" || policy.text == "least_connections");
  }
  // Returns whether a request goes to the backups when all regular endpoints are full or have
  // failed it, even though they are up. nginx does this.
  bool falls_back_to_backups() const {
    return backups > 0 && all_backups && retry_to == RetryTo::untried;
  }
  // Returns the bytes that a hash policy reads, in the form that `key_form` selects. The key is
  // `key_name`, or `number` if that is null. The result may refer to `buffer`.
  std::string_view hashed_bytes(const std::string* key_name, std::uint64_t number,
                                std::string& buffer) const;
  bool probes_in_rounds() const {
    return probe_interval > Duration{} && probe_schedule == ProbeSchedule::rounds;
  }

  bool reads_requests() const { return make_policy(policy)->input() != PolicyInput::nothing; }
  // These explain why the policy ignores the configured weights, or those of slow start.
  std::string why_unweighted() const;
  std::string why_weights_are_fixed() const;

  // connect() derives the next four fields from the rest of the scenario.
  std::shared_ptr<const std::vector<std::string>> key_names;
  SharedPrompts prompts;
  // These members, such as Raft servers, do not understand the balancer's messages. A sidecar
  // answers probes for them (responder.cc). The list is sorted.
  std::vector<NodeId> sidecar_members;
  // These have a cache or a cold start, and so must hear when the autoscaler starts them.
  std::vector<NodeId> remembering_members;
  bool needs_sidecar(NodeId node) const {
    return std::binary_search(sidecar_members.begin(), sidecar_members.end(), node);
  }
  bool has_member_without_sidecar(const Peers& peers) const;

  Traits traits() const override;
  void shrink_reserves() override;
  std::string problem() const override;
  std::string validate(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  std::string summary(const Peers& peers) const override;
  KeyMap route(const Peers& peers, std::span<const std::string> keys,
               std::span<const NodeId> down) const override;
  bool can_reach(std::size_t goal) const override;
  std::unique_ptr<Process> sidecar(NodeId server) const override;
  void notes(const Peers& peers, Notes notes) const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;
  Duration wait_before_retry() const override;

  static constexpr std::string_view name = "balancer";
  static constexpr Applies with_attempts{[](auto& c) { return c.retries > 0 || c.hedge; },
                                         "a request has only one attempt; set retries or hedge"};
  static constexpr Applies with_probes{[](auto& c) { return c.probe_interval > 0_s; },
                                       "probe_interval is 0"};
  static constexpr Applies with_own_probes{
      [](auto& c) { return c.probe_interval > 0_s && !c.probes_in_rounds(); },
      "this option needs a probe_interval, and the probe_schedule after_each"};
  static constexpr Applies with_queue{&BalancerConfig::limits_connections,
                                      "no request waits without max_connections"};
  static constexpr Applies with_plain_jobs{
      [](const Peers& peers) { return peers.job_model != InferenceWorkload::name; },
      "this option is for plain jobs, and the workload sends prompts"};
  static constexpr auto fields = Fields{
      field(
          "policy", &BalancerConfig::policy,
          "The policy that picks an endpoint for each request: its name, or an object of its name "
          "and its options. See \"ballast list policies\".")
          .for_example(R"({"least_request": {"choices": 2}})"),
      field("weights", &BalancerConfig::weights,
            "One weight for each endpoint, in node order; by default all are 1. Only weighted "
            "policies use them.")
          .at_least(1)
          .at_most(1'000'000)
          .applies(&BalancerConfig::why_unweighted),
      field("timeout", &BalancerConfig::timeout,
            "How long after its arrival a request times out, retries included.")
          .at_least(1)
          .only_if([](auto& c) { return c.mode == Mode::proxy; },
                   "in the mode direct the balancer waits for no answer"),
      field("retries", &BalancerConfig::retries,
            "How often a request that has failed is sent again; see retry_on and retry_to.")
          .at_most(1'000),
      field("probe_interval", &BalancerConfig::probe_interval,
            "How often every endpoint is probed (HAProxy's inter). A round trip should take less. "
            "0: never.")
          .at_least(0),
      field("probe_failures", &BalancerConfig::probe_failures,
            "How many probes in a row an endpoint must miss to be marked down (fall). A "
            "failure_detector in the scenario replaces this rule.")
          .at_least(1)
          .at_most(1'000'000)
          .applies(with_probes)
          .only_if([](auto& c,
                      const Peers& peers) { return !peers.has_detector || !c.probes_in_rounds(); },
                   "the scenario's failure_detector checks the endpoints"),
      field("bug", &BalancerConfig::bug, "The mutant to run; none for the correct balancer.")
          .under("Testing"),
      field("backoff", &BalancerConfig::backoff,
            "How long to wait before each retry; null: not at all.")
          .under("Retries")
          .applies(with_retries),
      field("per_try_timeout", &BalancerConfig::per_try_timeout,
            "After how long an attempt counts as failed and may be retried; 0: never.")
          .under("Retries")
          .applies(within_timeout),
      field("retry_budget", &BalancerConfig::retry_budget,
            "How many retries, and hedged copies, are allowed; null: any number.")
          .under("Retries")
          .applies(with_attempts),
      field("hedge", &BalancerConfig::hedge,
            "Sends a request a second time when the answer is late; null: never.")
          .under("Retries"),
      field("cancel", &BalancerConfig::cancel,
            "Whether attempts that time out are cancelled at their endpoints.")
          .under("Retries")
          .only_if(&BalancerConfig::has_member_without_sidecar,
                   "only an endpoint, an inference server or a balancer can cancel a request"),
      field("propagate_deadline", &BalancerConfig::propagate_deadline,
            "Whether each attempt of a job says how long the balancer will wait for it, as "
            "grpc-timeout does. An endpoint drops a job whose deadline has passed in its queue. "
            "The client's own deadline is passed on in any case.")
          .under("Retries")
          .only_if(&BalancerConfig::has_member_without_sidecar,
                   "only an endpoint drops expired jobs")
          .applies(with_plain_jobs),
      field("independent_attempts", &BalancerConfig::independent_attempts,
            "Whether each retry or hedge draws a new service time. Otherwise all attempts of a "
            "request need the same work. Its kind, and a size from a script or a recording, stay "
            "with a job in any case.")
          .under("Retries")
          .applies(with_attempts, with_plain_jobs),
      field("reselections", &BalancerConfig::reselections,
            "How often the policy may pick again if a retry or hedge would go to an endpoint that "
            "has had this request (Envoy's previous_hosts with host_selection_retry_max_attempts); "
            "0: never.")
          .under("Retries")
          .at_most(1'000)
          .applies(with_attempts),
      field("max_in_flight", &BalancerConfig::max_in_flight,
            "The most concurrent requests; more are rejected (Envoy's max_requests). 0: no limit.")
          .under("Overload")
          .limits_capacity(),
      field("rate_limit", &BalancerConfig::rate_limit,
            "A token bucket; requests beyond it are rejected.")
          .under("Overload"),
      field("breaker", &BalancerConfig::breaker,
            "A circuit breaker like resilience4j's: rejects all requests for a while when too many "
            "fail.")
          .under("Overload"),
      field("throttle", &BalancerConfig::throttle,
            "Adaptive throttling as in Google's SRE book: rejects a share when too many fail.")
          .under("Overload"),
      field("limiter", &BalancerConfig::concurrency_limiter,
            "An adaptive limit on concurrent requests; more are rejected.")
          .under("Overload"),
      field("outlier", &BalancerConfig::outlier,
            "Ejects endpoints that fail, as Envoy does; null: only probes count.")
          .under("Health checks"),
      field("slow_start", &BalancerConfig::slow_start,
            "Endpoints that come up have less weight at first. Only weighted policies notice.")
          .under("Health checks")
          .applies(&BalancerConfig::why_weights_are_fixed),
      field("panic_threshold", &BalancerConfig::panic_threshold,
            "While less than this share of the endpoints is up, health is ignored and all count as "
            "up. Envoy's default is 50 %; 0: never.")
          .under("Health checks"),
      field("autoscale", &BalancerConfig::autoscale,
            "Uses only as many endpoints as the load needs, lowest first; null: uses all.")
          .under("Overload"),
      field("mode", &BalancerConfig::mode,
            "proxy: the balancer waits for the endpoint's answer. direct: the endpoint answers the "
            "client itself, as in the direct routing of LVS, and the balancer sees no outcome.")
          .under("Routing")
          .group_wide(),
      field("hash_on", &BalancerConfig::hash_on,
            "The input of a hash policy: the request's key, or its client (nginx's ip_hash, "
            "HAProxy's balance source).")
          .under("Routing")
          .applies([](auto& c) {
            return c.reads_requests() ? "" : "the policy " + c.policy.text + " hashes nothing";
          }),
      field("like", &BalancerConfig::like,
            "Gives the other options the defaults of this product; haproxy is version 2.6."),
      field("addresses", &BalancerConfig::addresses,
            "One address for each endpoint, as the product's configuration has it, such as "
            "\"10.0.0.1:80\". nginx and Envoy lay their rings from them.")
          .under("Routing"),
      field("key_form", &BalancerConfig::key_form,
            "The bytes that a hash reads. binary: a number as eight bytes. text: as its digits. "
            "path: the text before a \"?\" (balance uri). address: an IPv4 address as four bytes "
            "(balance source, $binary_remote_addr).")
          .under("Routing")
          .only_if(&BalancerConfig::reads_requests, "the policy hashes nothing"),
      field("backups", &BalancerConfig::backups,
            "This many endpoints, the last ones, serve only while no other is up. With "
            "all_backups and retry_to untried, they also take what finds the others full or "
            "failing.")
          .under("Routing"),
      field("all_backups", &BalancerConfig::all_backups,
            "Whether all backups then serve, or only the first that is up.")
          .under("Routing")
          .only_if(&BalancerConfig::backups, "backups is 0"),
      field("disabled", &BalancerConfig::disabled,
            "The nodes that get no requests, but keep their places in a hash (disabled, down).")
          .under("Routing"),
      field("probe_type", &BalancerConfig::probe_type,
            "status: the endpoint must answer with success (option httpchk). connect: its machine "
            "must accept a connection, so a frozen process passes (HAProxy's plain check). "
            "primary, replica: a store's node must have that role, as with Patroni.")
          .under("Health checks")
          .applies(with_probes)
          .only_if(
              [](auto& c) { return !c.probes_in_rounds() || c.probe_type != ProbeType::connect; },
              "connect needs the probe_schedule after_each"),
      field("observe", &BalancerConfig::observe,
            "For after_each: failed requests count against an endpoint's probes, as in HAProxy.")
          .under("Health checks"),
      field("probe_successes", &BalancerConfig::probe_successes,
            "How many probes in a row an endpoint that is down must answer to return (rise).")
          .under("Health checks")
          .at_least(1)
          .at_most(1'000'000)
          .applies(with_probes),
      field("probe_schedule", &BalancerConfig::probe_schedule,
            "rounds: all endpoints at once, in each interval. after_each: the next probe of an "
            "endpoint begins an interval after its last has ended, as in HAProxy and Envoy.")
          .under("Health checks"),
      field("probe_phase", &BalancerConfig::probe_phase,
            "For after_each: whether the probes begin with the run, or at a random moment of the "
            "first interval, so that the seeds meet a fault at every phase.")
          .under("Health checks")
          .applies(with_own_probes),
      field("probe_timeout", &BalancerConfig::probe_timeout,
            "For after_each: how long a probe waits (timeout check); null: the interval.")
          .under("Health checks")
          .at_least(1'000)
          .applies(with_own_probes),
      field("probe_connect_timeout", &BalancerConfig::probe_connect_timeout,
            "For after_each: the time for the TCP handshake of a probe, after which probe_timeout "
            "begins; null: the probe_timeout covers both.")
          .under("Health checks")
          .at_least(1'000)
          .applies(with_own_probes),
      field("probe_fast_interval", &BalancerConfig::probe_fast_interval,
            "For after_each: the interval while an endpoint is going down or up (fastinter).")
          .under("Health checks")
          .at_least(1'000)
          .applies(with_own_probes),
      field("probe_down_interval", &BalancerConfig::probe_down_interval,
            "For after_each: the interval while an endpoint is down (downinter).")
          .under("Health checks")
          .at_least(1'000)
          .applies(with_own_probes),
      field("on_marked_down", &BalancerConfig::on_marked_down,
            "Whether the requests and the long-lived connections at an endpoint that has missed "
            "its probes go on, or end at once (HAProxy's shutdown-sessions).")
          .under("Health checks")
          .applies(with_probes),
      field("max_fails", &BalancerConfig::max_fails,
            "As in nginx: after this many failures an endpoint is skipped for fail_timeout, and "
            "then gets one request as a trial. An error status counts only if retry_on has it. 0: "
            "never.")
          .under("Health checks"),
      field("fail_timeout", &BalancerConfig::fail_timeout,
            "See max_fails. Whole seconds count as in nginx, and so last up to a second longer.")
          .under("Health checks")
          .at_least(1'000'000)
          .only_if(&BalancerConfig::max_fails, "max_fails is 0"),
      field("connect_timeout", &BalancerConfig::connect_timeout,
            "The time for the TCP handshake of an attempt, after which per_try_timeout begins; 0: "
            "per_try_timeout covers both. A frozen process still accepts connections.")
          .under("Connections")
          .at_least(0),
      field("retry_on", &BalancerConfig::retry_on,
            "The failures that are retried. connect: both refused and connect_timeout. reset: the "
            "endpoint was killed or marked down during the request. timeout: per_try_timeout. "
            "status: an error, such as 503.")
          .under("Retries")
          .only_if([](auto& c) { return c.retries > 0 || c.max_fails > 0; }, "retries is 0"),
      field("retry_to", &BalancerConfig::retry_to,
            "any: the policy picks again, and a hash moves on. anew: it picks as for a new "
            "request, so a hash keeps to its endpoint unless reselections moves it (Envoy). same: "
            "the same endpoint (HAProxy). redispatch: another "
            "one than the last, under a hash only at the last retry, and never under map_hash "
            "(HAProxy's option). untried: "
            "never the same endpoint twice (nginx).")
          .under("Retries")
          .only_if([](auto& c) { return c.retries > 0 || c.backups > 0 || c.hedge; },
                   "retries is 0"),
      field("retry_timeout", &BalancerConfig::retry_timeout,
            "A request that is this old is not retried (proxy_next_upstream_timeout).")
          .under("Retries")
          .at_least(1)
          .applies(with_retries),
      field("non_idempotent", &BalancerConfig::non_idempotent,
            "The share of requests, other than a store's reads, that are not repeated once they "
            "have been sent. nginx treats a POST so.")
          .under("Retries")
          .applies(with_attempts),
      field("turnaround", &BalancerConfig::turnaround,
            "How long a retry at the same endpoint waits after a refusal.")
          .under("Retries")
          .at_least(0)
          .only_if(
              [](auto& c) {
                return c.retries > 0 && !c.picks_retries_freely() && c.retry_to != RetryTo::untried;
              },
              "no retry goes to the same endpoint; see retry_to"),
      field("max_connections", &BalancerConfig::max_connections,
            "The most requests at an endpoint (maxconn, max_conns): one number for all, or one for "
            "each; 0: no limit. Further requests wait in the balancer.")
          .under("Connections")
          .limits_capacity(),
      field("total_connections", &BalancerConfig::total_connections,
            "The most requests at all endpoints together, but each may have one (Envoy's "
            "max_connections); 0: no limit. Further requests wait in the balancer.")
          .under("Connections")
          .limits_capacity(),
      field("max_accepted", &BalancerConfig::max_accepted,
            "The most requests that the balancer takes at once (maxconn of HAProxy's frontend); 0: "
            "no limit. Further requests wait to be accepted, and no timeout runs for them.")
          .under("Connections")
          .limits_capacity(),
      field("backlog", &BalancerConfig::backlog,
            "The backlog of the listening socket; null: no limit. Linux lets "
            "one more than so many requests wait to be accepted. The clients of further ones "
            "repeat their SYN, at first each second.")
          .under("Connections")
          .only_if([](auto& c) { return c.max_accepted > 0; },
                   "without max_accepted, no request waits to be accepted"),
      field("max_pending", &BalancerConfig::max_pending,
            "The most requests that wait in the balancer; more are rejected (Envoy's "
            "max_pending_requests).")
          .under("Overload")
          .applies(with_queue),
      field("max_queue", &BalancerConfig::max_queue,
            "The most requests that wait for one endpoint (maxqueue); 0: no limit. A hash rejects "
            "further ones. With leastconn, only these wait for any endpoint.")
          .under("Overload")
          .applies(with_queue)
          .only_if(
              [](auto& c) { return c.queues_at_endpoints() || make_policy(c.policy)->hashes(); },
              "under this policy, requests wait for any endpoint"),
      field("queue_timeout", &BalancerConfig::queue_timeout,
            "How long a request may wait in the balancer (timeout queue); 0: not at all; null: "
            "until its timeout.")
          .under("Overload")
          .at_least(0)
          .applies(with_queue),
      field("takeover_stalls_queue", &BalancerConfig::takeover_stalls_queue,
            "Whether requests that wait when backups take over go on waiting, with all later ones, "
            "until they have timed out or another endpoint is up. So does HAProxy 2.6 with "
            "roundrobin, static-rr and first.")
          .under("Overload")
          .applies(with_queue)
          .only_if(&BalancerConfig::backups, "backups is 0"),
      field("keepalive", &BalancerConfig::keepalive,
            "Over TCP: how many idle connections to each endpoint are kept for later requests. "
            "With 0, each attempt opens a connection, which takes a round trip.")
          .under("Connections")
          .only_if([](auto& c) { return !c.connections; }, "each client has its own connections"),
      field("shares_keepalive", &BalancerConfig::shares_keepalive,
            "Whether keepalive counts the connections to all endpoints together, as in nginx. The "
            "one that has been idle longest then gives way.")
          .under("Connections")
          .only_if(&BalancerConfig::keepalive, "keepalive is 0"),
      field("keepalive_timeout", &BalancerConfig::keepalive_timeout,
            "A connection that has been idle for this long is not used again. Keep it below the "
            "endpoints' own.")
          .under("Connections")
          .at_least(0)
          .only_if(&BalancerConfig::keepalive, "keepalive is 0"),
      field("connections", &BalancerConfig::connections,
            "The policy picks an endpoint for each long-lived connection of a client, as with "
            "HAProxy's mode tcp or gRPC, and counts connections as load; null: for each request.")
          .under("Connections")};
};
// Reads the options and fills in the defaults that `like` selects. Returns false, with an error in
// `r`, if an option is invalid or conflicts with another.
bool read(const Value& v, BalancerConfig& out, Reader& r, const Limits& limits = {});

}  // namespace ballast::balancing
