// A balancer forwards each request to the endpoint that its policy picks, and answers the client
// when the endpoint is done. Its endpoints are its members other than itself.
//
//   admitted --> sent to an endpoint --+--> completed   the endpoint is done: the client is told ok
//      |              ^                +--> timed out   no answer within the timeout
//      |              |                +--> lost        the endpoint was found to be down
//      |              +---- a retry ---+--> rejected    the endpoint refused it, or failed
//      +--> rejected   no endpoint is up, or admission control refuses it (admission.h)
//
// In all cases but the first, the client is told that the request failed. A slow or unreachable
// endpoint may still be working on it; its late answer is ignored.
//
// Every arriving request gets a ticket of its own, even if the network has duplicated it. A
// balancer that crashes forgets its pending requests.
//
// Health: the balancer probes every endpoint once in each probe interval. An endpoint that misses
// `probe_failures` probes in a row is down until it answers a later one. All endpoints start as up.
// If the scenario has a "failure_detector", its verdict replaces the count of missed probes.
// Draining, ejected and scaled-down endpoints get no new requests but may finish those they have.
//
// With the options of options.h, a request may have several attempts outstanding (hedging), or none
// for a while (back-off).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/balancing/admission.h"
#include "algorithms/balancing/budget.h"
#include "algorithms/balancing/messages.h"
#include "algorithms/balancing/options.h"
#include "algorithms/balancing/outlier.h"
#include "algorithms/balancing/policy.h"
#include "algorithms/balancing/stopwatch.h"
#include "sim/base/clone_ptr.h"
#include "sim/base/ring.h"
#include "sim/base/slab.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast {

namespace balancing {

// Coverage goals: situations that a sweep should reach.
enum class BalancerGoal : std::uint8_t {
  nobody_up,
  endpoint_ejected,
  endpoint_returned,
  request_lost,
  request_timed_out,
  request_retried,
  late_answer_ignored
};
inline constexpr std::array<GoalInfo, 7> balancer_goals{{
    {"nobody_up", "A request arrived while every endpoint was marked down."},
    {"endpoint_ejected", "An endpoint was marked down after unanswered probes."},
    {"endpoint_returned", "An endpoint that was marked down came back."},
    {"request_lost", "An endpoint was marked down while it had a request."},
    {"request_timed_out", "A request reached its deadline."},
    {"request_retried", "A request was sent to a second endpoint."},
    {"late_answer_ignored", "An endpoint answered a request that had ended or gone elsewhere."},
}};

using BalancerBug = MutantOption<struct BalancerBugTag>;  // names a class of mutants.cc

struct BalancerConfig : AlgorithmConfig {
  PolicyChoice policy{"round_robin"};
  std::vector<std::uint64_t> weights;
  Duration timeout{1'000'000'000};
  std::uint32_t retries = 0;
  Duration probe_interval{100'000'000};
  std::uint64_t probe_failures = 3;
  BalancerBug bug = {};
  std::optional<BackOff> backoff;
  Duration per_try_timeout;
  std::optional<BudgetOptions> retry_budget;
  std::optional<HedgeOptions> hedge;
  bool cancel = false;
  bool independent_attempts = false;
  std::uint32_t reselections = 0;
  std::uint32_t max_in_flight = 0;
  std::optional<RateLimitOptions> rate_limit;
  std::optional<BreakerOptions> breaker;
  std::optional<ThrottleOptions> throttle;
  std::optional<LimiterOptions> limiter;
  std::optional<OutlierOptions> outlier;
  std::optional<SlowStartOptions> slow_start;
  Ratio panic_threshold;
  std::optional<AutoscaleOptions> autoscale;
  std::uint32_t priority_levels = 1;
  std::shared_ptr<const PromptSource> prompts = {};

  Traits traits() const override;
  std::string validate(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  std::string summary(const Peers& peers) const override;
  bool can_reach(std::size_t goal) const override {
    // In a panic, all endpoints count as up.
    if (static_cast<BalancerGoal>(goal) == BalancerGoal::nobody_up)
      return panic_threshold.is_zero();
    return retries > 0 || static_cast<BalancerGoal>(goal) != BalancerGoal::request_retried;
  }
  void notes(const Peers& peers, Notes notes) const override;

  static constexpr std::string_view name = "balancer";
  static constexpr auto fields = Fields{
      field(
          "policy", &BalancerConfig::policy,
          "The policy that picks an endpoint for each request: its name, or an object of its name "
          "and its options. See \"ballast list policies\"."),
      field("weights", &BalancerConfig::weights,
            "One weight for each endpoint, in node order; by default all are 1. Only weighted "
            "policies use them.")
          .at_least(1)
          .at_most(1'000'000),
      field("timeout", &BalancerConfig::timeout,
            "How long after its arrival a request times out, retries included.")
          .at_least(1),
      field("retries", &BalancerConfig::retries,
            "How often a request that was refused, or lost with its endpoint, is sent again, to "
            "whatever endpoint the policy then picks.")
          .at_most(1'000),
      field("probe_interval", &BalancerConfig::probe_interval,
            "How often every endpoint is probed. A round trip should take less.")
          .at_least(1'000),
      field("probe_failures", &BalancerConfig::probe_failures,
            "How many probes in a row an endpoint must miss to be marked down. A failure_detector "
            "in the scenario replaces this rule.")
          .at_least(1)
          .at_most(1'000'000),
      field("bug", &BalancerConfig::bug, "The mutant to run; none for the correct balancer."),
      field("backoff", &BalancerConfig::backoff,
            "How long to wait before each retry; null: not at all."),
      field("per_try_timeout", &BalancerConfig::per_try_timeout,
            "After how long an attempt counts as failed and may be retried; 0: never."),
      field("retry_budget", &BalancerConfig::retry_budget,
            "How many retries, and hedged copies, are allowed; null: any number."),
      field("hedge", &BalancerConfig::hedge,
            "Sends a request a second time when the answer is late; null: never."),
      field("cancel", &BalancerConfig::cancel,
            "Whether attempts that time out are cancelled at their endpoints."),
      field("independent_attempts", &BalancerConfig::independent_attempts,
            "Whether each retry or hedge draws a new service time, as when endpoints are slow at "
            "random. Otherwise all attempts of a request need the same work."),
      field("reselections", &BalancerConfig::reselections,
            "How often the policy may pick again if a retry or hedge would go to an endpoint that "
            "has had this request (Envoy's previous_hosts with host_selection_retry_max_attempts); "
            "0: never.")
          .at_most(1'000),
      field("max_in_flight", &BalancerConfig::max_in_flight,
            "The most concurrent requests; more are rejected (Envoy's max_requests). 0: no limit."),
      field("rate_limit", &BalancerConfig::rate_limit,
            "A token bucket; requests beyond it are rejected."),
      field("breaker", &BalancerConfig::breaker,
            "A circuit breaker like resilience4j's: rejects all requests for a while when too many "
            "fail."),
      field("throttle", &BalancerConfig::throttle,
            "Adaptive throttling as in Google's SRE book: rejects a share when too many fail."),
      field("limiter", &BalancerConfig::limiter,
            "An adaptive limit on concurrent requests; more are rejected."),
      field("outlier", &BalancerConfig::outlier,
            "Ejects endpoints that fail, as Envoy does; null: only probes count."),
      field("slow_start", &BalancerConfig::slow_start,
            "Endpoints that come up have less weight at first. Only weighted policies notice."),
      field("panic_threshold", &BalancerConfig::panic_threshold,
            "While less than this share of the endpoints is up, health is ignored and all count as "
            "up. Envoy's default is 50 %; 0: never."),
      field("autoscale", &BalancerConfig::autoscale,
            "Uses only as many endpoints as the load needs, lowest first; null: uses all."),
      field("priority_levels", &BalancerConfig::priority_levels,
            "A request's priority is its key modulo this number; 0 is the most urgent. Endpoints "
            "with the discipline priority use it.")
          .at_least(1)
          .at_most(1'000'000)};
};

// probe: the next round of probes is due. timeout: the oldest request may have waited too long.
// alarm: an attempt timed out, or a retry or a hedged copy is due. sweep: of the outlier detector.
// scale: the autoscaler looks at the load.
BALLAST_ENUM(BalancerTimer, probe, timeout, alarm, sweep, scale);

struct EndpointView {
  NodeId node;
  bool up = true;
  std::uint32_t active = 0;  // requests that were sent to it and have not ended
  BALLAST_DESCRIBE(EndpointView, node, up, active);
};
struct BalancerState {
  std::uint64_t admitted = 0;  // in this life
  std::uint64_t in_flight = 0;
  std::uint64_t round = 0;  // of probes
  std::vector<EndpointView> endpoints;
  std::uint64_t policy = 0;  // digest of its state
  std::uint64_t limit = 0;   // the concurrency limit, if there is a limiter
  bool broken = false;       // the circuit breaker is not closed
  BALLAST_DESCRIBE_AS("balancer", BalancerState, admitted, in_flight, round, endpoints, policy,
                      limit, broken);
};

}  // namespace balancing

class Balancer : public WithMutants<Balancer> {
 public:
  using Config = balancing::BalancerConfig;
  using Message = balancing::Message;
  using Timer = balancing::BalancerTimer;
  using State = balancing::BalancerState;

  static constexpr std::string_view name = "balancer";
  static constexpr std::string_view summary =
      "Passes each request on to one of its endpoints, with health probes and a timeout.";
  static constexpr std::array operations{Operation::work};
  static constexpr auto goals = balancing::balancer_goals;

  // REQUIRES config.policy is one that read() accepts.
  explicit Balancer(Config config);

  void on_start(Step<Balancer>& step);
  void on_message(NodeId from, const Message& message, Step<Balancer>& step);
  void on_timer(Timer timer, Step<Balancer>& step);
  void on_request(const Request& request, Step<Balancer>& step);

  State state() const;

 protected:
  struct Member {
    NodeId node;
    bool up = false;        // offered to the policy
    bool down = false;      // has missed its probes
    bool draining = false;  // has asked for no new requests
    bool off = false;       // switched off by the autoscaler
    std::uint64_t weight = 1;
    std::uint64_t answered = 0;  // the last round of probes that it has answered
    std::uint64_t ejected = 0;   // the round in which it was last marked down
    std::size_t place = 0;       // index in candidates_, while it is up
    std::uint32_t active = 0;    // its load, while it is not in candidates_
    Time up_since;
  };
  struct Attempt {
    std::uint32_t endpoint = 0;  // the index of the member
    std::uint32_t next = 0;      // the next attempt's slot in later_attempts_, plus 1; 0: none
    std::uint32_t number = 0;    // the first one of a request is 1
    bool out = false;            // sent, and its answer is awaited
    bool streaming = false;      // the first token has arrived
    Time sent;
  };
  // A request in flight. An ended request stays in the ring until all older ones have ended.
  struct PendingRequest {
    RequestId request;
    std::uint64_t key = 0;
    std::uint64_t work = 0;
    std::int32_t value = 0;  // of the Command: the lengths of a prompt and its answer
    std::int32_t expected = 0;
    Time due;                    // by deadline_clock_
    Time begun;                  // by clock_
    Attempt attempt;             // the head of a list: see find_attempt()
    std::uint32_t attempts = 0;  // so far
    std::uint32_t retries = 0;
    bool ended = false;
    bool shed = false;  // rejected on arrival
  };
  // The purpose of an alarm. Alarms are not cancelled; obsolete ones are ignored when they fire.
  enum class Due : std::uint8_t { per_try, retry, hedge, started, poll };
  struct Alarm {
    Time at;
    std::uint64_t order = 0;
    Ticket ticket;
    std::uint32_t attempt = 0;  // the attempt's number; unused for `started` and `poll`
    Due due = Due::per_try;
    // Heaps have their greatest element on top.
    friend bool operator<(const Alarm& a, const Alarm& b) {
      return a.at != b.at ? b.at < a.at : b.order < a.order;
    }
  };
  struct Wanted {  // a past recommendation of the autoscaler
    Time at;
    std::uint64_t count = 0;
  };

  void done(NodeId from, const balancing::Done& message, Step<Balancer>& step);
  template <class Answer>  // Refused or Failed
  void failed(NodeId from, const Answer& message, Step<Balancer>& step);
  void answered(NodeId from, std::uint64_t round, bool draining, Step<Balancer>& step);
  void reported(NodeId from, const balancing::LoadReport& report, Step<Balancer>& step);
  void stream(NodeId from, const balancing::FirstToken& message, Step<Balancer>& step);
  void poll(Step<Balancer>& step);
  void probe(Step<Balancer>& step);
  void expire(Step<Balancer>& step);
  void fire_alarms(Step<Balancer>& step);
  void sweep(Step<Balancer>& step);
  void scale(Step<Balancer>& step);

  bool admit(Step<Balancer>& step);
  void lose_requests(Step<Balancer>& step);
  virtual void on_attempt_lost(Ticket ticket, PendingRequest& pending, Step<Balancer>& step);
  void refresh(Step<Balancer>& step);
  void renew_candidates(Step<Balancer>& step);
  bool is_available(std::size_t i) const;
  std::uint64_t weight_of(Member& member);
  std::uint64_t endpoints_wanted();
  void use(std::uint64_t count, Step<Balancer>& step);
  void measure();
  std::uint32_t index_of(NodeId node) const;

  // Returns the first attempt of a request that satisfies `matches`, or null.
  template <class Predicate>
  Attempt* find_attempt(PendingRequest& pending, Predicate matches) {
    for (Attempt* attempt = &pending.attempt;; attempt = &later_attempts_[attempt->next - 1]) {
      if (matches(*attempt)) return attempt;
      if (attempt->next == 0) return nullptr;
    }
  }
  template <class Visit>
  void each_attempt(PendingRequest& pending, Visit visit) {
    find_attempt(pending, [&](Attempt& attempt) {
      visit(attempt);
      return false;
    });
  }

  PendingRequest* find(Ticket ticket, RequestId request);
  Attempt* attempt_at(PendingRequest& pending, NodeId endpoint);
  bool has_outstanding_attempt(PendingRequest& pending);
  bool was_sent_to(PendingRequest& pending, std::uint32_t endpoint);
  virtual std::uint32_t pick_endpoint(const balancing::Pick& pick);
  void route(Ticket ticket, PendingRequest& pending, Step<Balancer>& step);
  bool send_hedge(Ticket ticket, PendingRequest& pending, Step<Balancer>& step);
  void fail(Ticket ticket, PendingRequest& pending, Attempt& attempt, Ending ending,
            Step<Balancer>& step);
  void retry_or_end(Ticket ticket, PendingRequest& pending, Ending ending, Step<Balancer>& step);
  void end(Ticket ticket, PendingRequest& pending, Ending ending, Step<Balancer>& step);
  void cancel_attempts(Ticket ticket, PendingRequest& pending, bool superseded,
                       Step<Balancer>& step);
  virtual void finish_attempt(Attempt& attempt, bool good, bool cancelled, Step<Balancer>& step);
  void release(PendingRequest& pending);
  void drop_ended();
  void set_timer(Time now, Step<Balancer>& step);
  void set_alarm(Time at, Ticket ticket, std::uint32_t attempt, Due due, Step<Balancer>& step);
  void act(const Alarm& alarm, PendingRequest& pending, Step<Balancer>& step);
  Duration delay_of(std::uint32_t retry, Step<Balancer>& step) const;

  Config config_;
  ClonePtr<balancing::Policy> policy_;
  std::vector<Member> members_;
  std::vector<balancing::Host> hosts_;            // the policy's view of the members
  std::vector<balancing::Candidate> candidates_;  // the members that are up
  std::vector<std::uint32_t> to_probe_;           // load probes that the last pick requested
  std::uint64_t round_ = 0;

  // Requests in the order of their tickets, which is also the order of their deadlines.
  Ring<PendingRequest> pending_;
  Slab<Attempt> later_attempts_;
  Ticket first_{1};  // the ticket of pending_.front()
  std::uint64_t in_flight_ = 0;
  std::uint64_t retried_ = 0;  // requests in flight that have been sent more than once

  bool timer_is_set_ = false;
  Time timer_set_for_;                   // by deadline_clock_
  balancing::Stopwatch deadline_clock_;  // for request deadlines: see on_request()

  std::vector<Alarm> alarms_;  // a heap
  std::uint64_t alarm_count_ = 0;
  Time alarm_set_for_ = Time::max();
  balancing::Stopwatch clock_;  // for everything else
  Time now_;                    // by clock_, read at the start of each step

  balancing::RetryBudget budget_;
  std::optional<balancing::TokenBucket> rate_limit_;
  std::optional<balancing::Breaker> breaker_;
  std::optional<balancing::Throttle> throttle_;
  std::optional<balancing::Limiter> limiter_;
  std::optional<balancing::OutlierDetector> outlier_;
  bool ramping_ = false;  // some endpoint is in slow start
  std::uint64_t in_use_ = 0;
  std::vector<Wanted> wanted_;
  std::vector<Time> starting_;  // by endpoint: when it will have started
  Wide busy_ = 0;               // the integral of in_flight_ over time
  Time measured_;
  Time scaled_;

  balancing::InferenceView inference_;
  Duration poll_interval_;  // 0: the policy reads no EngineReport
};

}  // namespace ballast
