// A balancer passes each request on to the endpoint that its policy picks, and gives the answer to
// the client. Its endpoints are its members other than itself. They may run any algorithm.
//
//   admitted --> sent to an endpoint --+--> completed   the client gets the endpoint's response
//      |              ^                +--> timed out   no answer within the timeout
//      |              |                +--> lost        the connection failed
//      |              +---- a retry ---+--> rejected    the endpoint refused it, or failed
//      |              +-- a redirect --+
//      +--> rejected   no endpoint is up, or admission control refuses it (admission.h)
//      +--> forwarded  in the mode `direct`: the endpoint answers the client itself
//
// A slow or unreachable endpoint may still be working on a request that has ended. failure_of() has
// what the client is then told. All attempts keep the client's request id, so a store that removes
// duplicates executes a request once.
//
// Every arriving request gets a ticket of its own, even if the network has duplicated it. A
// balancer that crashes forgets its pending requests.
//
// health.h has the rules of probes, and retries.h those of retries.
// Endpoints that are down, draining, ejected or scaled down get no new requests, but may finish
// those they have. The commands `disable` and `enable` of an operator or a controller drain an
// endpoint and take it back, until the balancer restarts.
//
// With the options of config.h, a request may have several attempts outstanding (hedging), or none
// for a while (back-off, the queue).
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/balancing/admission.h"
#include "algorithms/balancing/autoscaler.h"
#include "algorithms/balancing/config.h"
#include "algorithms/balancing/health.h"
#include "algorithms/balancing/messages.h"
#include "algorithms/balancing/policy.h"
#include "algorithms/balancing/retries.h"
#include "sim/base/clone_ptr.h"
#include "sim/base/hash_map.h"
#include "sim/base/ring.h"
#include "sim/base/slab.h"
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
    {"request_lost", "An endpoint was killed or marked down while it had a request."},
    {"request_timed_out", "A request reached its deadline."},
    {"request_retried", "A request was sent to a second endpoint."},
    {"late_answer_ignored", "An endpoint answered a request that had ended or gone elsewhere."},
}};

//   probe    the next round of probes is due      sweep    of the outlier detector
//   timeout  the oldest request may be overdue    scale    the autoscaler looks at the load
//   per_try  by attempt: it has timed out         started  by endpoint: it has started up
//   retry    by ticket: its wait is over          poll     of the inference servers
//   hedge    by ticket: the next copy is due      check    by endpoint: its probe is due, or late
//   skip     by endpoint: fail_timeout is over
BALLAST_ENUM(BalancerTimer, probe, timeout, per_try, retry, hedge, sweep, scale, started, poll,
             check, skip);

struct EndpointView {
  NodeId node;
  bool up = true;
  std::uint32_t active = 0;  // requests that were sent to it and have not ended
  BALLAST_DESCRIBE(EndpointView, node, up, active);
};
struct BalancerState {
  std::uint64_t admitted = 0;  // in this incarnation
  std::uint64_t in_flight = 0;
  std::uint64_t round = 0;  // of probes
  std::vector<EndpointView> endpoints;
  std::uint64_t policy_digest = 0;  // of its state
  std::uint64_t limit = 0;          // the concurrency limit, if there is a limiter
  bool broken = false;              // the circuit breaker is not closed
  BALLAST_DESCRIBE_AS("balancer", BalancerState, admitted, in_flight, round, endpoints,
                      policy_digest, limit, broken);
};

}  // namespace balancing

// Invariants:
//   - Each admitted request ends exactly once, and has no outstanding attempt and no timer then.
//   - An endpoint's load is the number of its outstanding attempts and waiting retries, or of its
//     connections.
//   - No request waits in the queue while its endpoint has room.
//   - candidates_ holds exactly the members that are up, in their order.
class Balancer : public WithMutants<Balancer> {
 public:
  using Config = balancing::BalancerConfig;
  using Message = balancing::Message;
  using Timer = balancing::BalancerTimer;
  using State = balancing::BalancerState;

  static constexpr std::string_view name = "balancer";
  static constexpr std::string_view summary =
      "Passes each request on to a member of any algorithm, with health probes and a timeout.";
  static constexpr std::array operations{
      Operation::read,    Operation::write,   Operation::cas,     Operation::propose,
      Operation::work,    Operation::delete_, Operation::add,     Operation::enqueue,
      Operation::dequeue, Operation::acquire, Operation::release, Operation::administer,
      Operation::append};
  static constexpr auto goals = balancing::balancer_goals;
  static constexpr std::array<std::string_view, 10> metric_names = {"endpoints_up",
                                                                    "backups_up",
                                                                    "queued_requests",
                                                                    "endpoint_up",
                                                                    "endpoint_active_requests",
                                                                    "endpoint_attempts_total",
                                                                    "endpoint_retries_total",
                                                                    "endpoint_failures_total",
                                                                    "endpoint_probe_failures_total",
                                                                    "endpoint_marked_down_total"};

  // REQUIRES config.policy is one that read() accepts.
  explicit Balancer(Config config);

  void on_start(Step<Balancer>& step);
  void on_message(NodeId from, const Message& message, Step<Balancer>& step);
  void on_timer(Timer timer, Step<Balancer>& step);
  void on_request(const Request& request, Step<Balancer>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Balancer>& step);
  void on_connection_error(const ConnectionError& error, Step<Balancer>& step);

  State state() const;
  std::vector<NodeMetric> metrics(std::span<const NodeId> members) const;

 protected:
  // These only serve metrics(). The arrays are by RetryOn, in which `connect` stands for both
  // kinds.
  struct Counts {
    std::uint64_t successes = 0;
    std::array<std::uint64_t, 4> failed_attempts = {};
    std::array<std::uint64_t, 4> retried_attempts = {};
  };
  struct Member {
    NodeId node;
    bool up = false;        // offered to the policy
    bool disabled = false;  // by the options or by a command
    std::uint64_t weight = 1;
    std::size_t place = 0;     // index in candidates_, while it is up
    std::uint32_t active = 0;  // its load, while it is not in candidates_
    Time up_since;
    std::uint32_t queued = 0;                         // requests that wait for this endpoint
    std::vector<std::pair<ConnectionId, Time>> idle;  // since when; see the option keepalive
    std::pair<std::uint32_t, Time> noticed;           // `queued` at its last attempt
    Counts counts;
  };
  static constexpr std::uint32_t no_endpoint = ~std::uint32_t{0};
  static constexpr std::uint32_t no_attempt = ~std::uint32_t{0};
  // An attempt is kept until its request ends.
  struct Attempt {
    Ticket ticket;
    Time sent;
    CallId call = {};  // while its answer is awaited
    ConnectionId connection = {};
    std::uint32_t slot = 0;              // its own, in attempts_
    std::uint32_t earlier = no_attempt;  // the slot of the request's attempt before it
    std::uint32_t endpoint = 0;          // the index of the member
    bool streaming = false;              // the first token has arrived
    bool is_picked = true;               // the policy has picked it, and hears of its end
    bool is_answered = false;
    bool opens_connection = false;
    bool was_idle = false;       // its connection
    bool counts_as_fail = true;  // for max_fails, if it fails
    bool is_out() const { return static_cast<bool>(call); }
  };
  // A request in flight. An ended request stays in the ring until all older ones have ended.
  struct PendingRequest : balancing::Tries {
    Ticket ticket;
    Request request;
    ReturnPath path;                            // to the balancer before this one, if any
    Response response{Outcome::failed, 0, {}};  // the success, or else the latest outcome
    std::uint32_t latest = no_attempt;          // the slot of its last attempt
    std::uint32_t redirects = 0;
    std::uint32_t bound_to = no_endpoint;  // while it waits
    std::uint32_t connection = 0;          // among those of its client
    bool is_queued = false;
    bool holds_place = false;  // counts as load at bound_to
    bool ended = false;
    bool shed = false;  // rejected on arrival
  };

  // Returns the latest attempt of a request that satisfies `matches`, or null.
  template <class Predicate>
  Attempt* find_attempt(const PendingRequest& pending, Predicate matches) {
    for (std::uint32_t slot = pending.latest; slot != no_attempt; slot = attempts_[slot].earlier) {
      if (matches(attempts_[slot])) return &attempts_[slot];
    }
    return nullptr;
  }
  template <class Visit>
  void each_attempt(const PendingRequest& pending, Visit visit) {
    find_attempt(pending, [&](Attempt& attempt) {
      visit(attempt);
      return false;
    });
  }

  // balancer.cc: requests.
  void serve_balancer(NodeId from, const Message& message, Step<Balancer>& step);
  bool admit(Step<Balancer>& step);
  struct Detour {
    std::uint32_t endpoint = 0;  // carries the load
    NodeId server;               // gets the request: the endpoint, or a node behind it
  };
  void follow_redirect(PendingRequest& pending, Attempt& attempt, NodeId from, NodeId leader,
                       Step<Balancer>& step);
  std::optional<Detour> detour_of(const PendingRequest& pending, std::uint32_t asked, NodeId from,
                                  NodeId leader, Step<Balancer>& step);
  void stream(NodeId from, const balancing::FirstToken& message, Step<Balancer>& step);
  void set_timeout(Step<Balancer>& step);
  void expire(Step<Balancer>& step);
  PendingRequest* find(Ticket ticket, RequestId request);
  void end(PendingRequest& pending, Ending ending, Step<Balancer>& step);
  static Response failure_of(const PendingRequest& pending, Ending ending);
  void release(PendingRequest& pending, Step<Balancer>& step);
  void drop_ended();
  void settle(Step<Balancer>& step);

  // balancer.cc: attempts.
  Attempt* attempt_at(PendingRequest& pending, NodeId endpoint);
  bool has_outstanding_attempt(PendingRequest& pending);
  void forward(PendingRequest& pending, Step<Balancer>& step);
  Request copy_for_attempt(const PendingRequest& pending) const;
  void send(PendingRequest& pending, const Request& request, std::uint32_t endpoint, NodeId server,
            Step<Balancer>& step);
  void expire_attempt(Attempt& attempt, Step<Balancer>& step);
  bool send_hedge(PendingRequest& pending, Step<Balancer>& step);
  void fail(PendingRequest& pending, Attempt& attempt, balancing::RetryOn failure,
            Step<Balancer>& step);
  void try_again(PendingRequest& pending, Ending ending, std::optional<balancing::RetryOn> failure,
                 Step<Balancer>& step);
  void retry(PendingRequest& pending, Step<Balancer>& step);
  void cancel_attempts(PendingRequest& pending, Ending ending, Step<Balancer>& step);
  void hang_up(Attempt& attempt, Step<Balancer>& step);
  virtual void finish_attempt(Attempt& attempt, bool good, bool cancelled, Step<Balancer>& step);

  // balancer_routing.cc: where an attempt may go.
  struct Connection {
    std::uint32_t endpoint = 0;
    Time opened;
    ConnectionId id;
  };
  using Connections = std::map<std::pair<NodeId, std::uint32_t>, Connection>;  // by client
  struct Users {
    std::vector<Ticket> attempts;
    std::optional<Connections::key_type> client;  // of a long-lived connection
  };
  std::uint32_t& load_of(std::uint32_t endpoint) {
    Member& member = members_[endpoint];
    return member.up ? candidates_[member.place].active : member.active;
  }
  void route(PendingRequest& pending, Step<Balancer>& step);
  void send_load_probes(Step<Balancer>& step);
  virtual std::uint32_t pick_endpoint(const balancing::Pick& pick);
  std::uint32_t pick(PendingRequest& pending, const Request& request, Step<Balancer>& step);
  bool is_full(std::uint32_t endpoint);
  bool has_tried(const PendingRequest& pending, std::uint32_t endpoint);
  bool exclude(const PendingRequest& pending, bool full_ones);
  void send_unpicked(PendingRequest& pending, std::uint32_t endpoint, Step<Balancer>& step);
  std::uint32_t shortest_queue() const;
  void enqueue(PendingRequest& pending, std::uint32_t endpoint, Step<Balancer>& step);
  void stop_waiting(PendingRequest& pending);
  bool is_bound(const PendingRequest& pending) const;
  void serve_queue(Step<Balancer>& step);
  bool use_connection(PendingRequest& pending, Step<Balancer>& step);
  void open_connection(const PendingRequest& pending, std::uint32_t endpoint);
  void close_connection(const PendingRequest& pending, std::uint32_t endpoint,
                        Step<Balancer>& step);
  void close(Connections::iterator connection, Step<Balancer>& step);
  void connect(const PendingRequest& pending, Attempt& attempt, NodeId server,
               Step<Balancer>& step);
  void forget(std::uint32_t endpoint, ConnectionId failed, Step<Balancer>& step);
  void disconnect(const Attempt& attempt, Step<Balancer>& step);

  // balancer_members.cc: the endpoints that get requests.
  const Member* find_member(NodeId node) const;  // null for other nodes
  std::uint32_t index_of(NodeId node) const;
  void probe(Step<Balancer>& step);
  void poll(Step<Balancer>& step);
  void follow_health(Step<Balancer>& step) {
    if (health_.take_change()) refresh(step);
  }
  void lose_requests(std::uint32_t killed, Step<Balancer>& step);
  void lose_attempts(PendingRequest& pending, std::uint32_t killed, ConnectionId only,
                     Step<Balancer>& step);
  virtual void on_attempt_lost(PendingRequest& pending, Step<Balancer>& step);
  bool is_available(std::size_t i) const;
  std::size_t members_in_use() const;
  void refresh(Step<Balancer>& step);
  void renew_candidates(Step<Balancer>& step);
  std::uint64_t weight_of(Member& member);
  void scale(Step<Balancer>& step);
  bool obeys(const Request& request, Step<Balancer>& step);
  bool is_off(std::size_t i) const;

  explicit Balancer(const std::shared_ptr<const Config>& config);

  Config config_;
  ClonePtr<balancing::Policy> policy_;
  balancing::Health health_;
  balancing::Retries retries_;
  Time now_;  // the monotonic time of this step

  // Requests in the order of their tickets, which is also the order of their deadlines.
  Ring<PendingRequest> pending_;
  Slab<Attempt> attempts_;
  Ticket first_{1};  // the ticket of pending_.front()
  std::uint64_t in_flight_ = 0;
  bool timeout_is_set_ = false;
  std::optional<balancing::TokenBucket> rate_limit_;
  std::optional<balancing::Breaker> breaker_;
  std::optional<balancing::Throttle> throttle_;
  std::optional<balancing::Limiter> limiter_;

  std::deque<Ticket> queue_;       // may still hold requests that have ended
  std::uint64_t queued_ = 0;       // without those
  std::uint64_t outstanding_ = 0;  // attempts
  Connections connections_;
  HashMap<ConnectionId, Users> users_;     // of the TCP connections that are not idle
  std::map<NodeId, std::uint32_t> turns_;  // by client: its requests so far
  std::vector<std::uint8_t> excluded_;     // for the current pick
  std::string key_text_;                   // likewise

  std::vector<Member> members_;
  std::vector<balancing::Host> hosts_;            // the policy's view of the members
  std::vector<balancing::Candidate> candidates_;  // the members that are up
  std::vector<std::uint32_t> to_probe_;           // load probes that the last pick requested
  bool ramping_ = false;                          // some endpoint is in slow start
  std::optional<balancing::Autoscaler> autoscaler_;

  balancing::InferenceView inference_;
  Duration poll_interval_;  // 0: the policy reads no EngineReport
};

}  // namespace ballast
