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
// A slow or unreachable endpoint may still be working on a request that has ended.
// failure_response() decides what the client is then told. All attempts keep the client's request
// id, so a store that removes duplicates executes a request once.
//
// Every arriving request gets a ticket of its own, even if the network has duplicated it. A
// balancer that crashes forgets its pending requests.
//
// health.h has the rules of probes, and retries.h those of retries.
// Endpoints that are down, draining, ejected or scaled down get no new requests, but may finish
// those they have. The commands `disable` and `enable` of an operator or a controller drain an
// endpoint and take it back, until the balancer restarts. A long-lived connection is picked only
// once, so its requests may still go to such an endpoint; see has_usable_connection().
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

// The key of a timer says which request, attempt or endpoint it belongs to.
//
//   timer    key                 meaning
//   probe                        The next round of probes, or the next step of slow start, is due.
//   timeout                      The oldest request may be overdue.
//   per_try  attempt's slot + 1  The attempt may have reached per_try_timeout.
//   retry    ticket              The wait for a retry is over, or queue_timeout has passed.
//            see turned_away_    The client of a request beyond the backlog repeats its SYN.
//   hedge    ticket              The next hedged copy is due.
//   sweep                        The outlier detector compares the endpoints.
//   scale                        The autoscaler looks at the load.
//   started  endpoint + 1        An endpoint that the autoscaler added has started up.
//   poll                         The inference servers are asked for their metrics.
//   check    endpoint + 1        The endpoint's next probe is due, or its current one is late.
//   skip     endpoint + 1        The endpoint's fail_timeout is over.
BALLAST_ENUM(BalancerTimer, probe, timeout, per_try, retry, hedge, sweep, scale, started, poll,
             check, skip);

// One endpoint as it appears in BalancerState.
struct EndpointView {
  NodeId node;
  bool up = true;
  // Counts the requests that were sent to the endpoint and have not ended.
  std::uint32_t active = 0;
  BALLAST_DESCRIBE(EndpointView, node, up, active);
};
struct BalancerState {
  // Counts the requests that have arrived since the balancer last started.
  std::uint64_t admitted = 0;
  std::uint64_t in_flight = 0;
  // Numbers the latest round of probes.
  std::uint64_t round = 0;
  std::vector<EndpointView> endpoints;
  // The digest is a hash of the policy's own state.
  std::uint64_t policy_digest = 0;
  // Holds the adaptive concurrency limit, or 0 without a limiter.
  std::uint64_t limit = 0;
  // This is set while the circuit breaker is open or half open.
  bool broken = false;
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
  std::uint64_t queue_length() const {
    return queued_requests_ + unaccepted_.size() + turned_away_.size();
  }
  std::vector<NodeMetric> metrics(std::span<const NodeId> members) const;

  struct Arrival {
    Request request;
    ReturnPath path;
    Time at;
    ConnectionId connection;
    std::uint32_t repeated_syns = 0;
  };

 protected:
  // Only metrics() reads these counters. The arrays are indexed by the first four values of
  // RetryOn; `refused` and `connect_timeout` both count as `connect`.
  struct AttemptCounts {
    std::uint64_t successes = 0;
    std::array<std::uint64_t, 4> failed_attempts = {};
    std::array<std::uint64_t, 4> retried_attempts = {};
  };
  struct IdleConnection {
    ConnectionId id;
    Time since;
  };
  // An endpoint of this balancer, with its load, its queue and its idle connections.
  struct Member {
    NodeId node;
    // The policy may pick only members that are up. That differs from being healthy: an unused
    // backup is not up, and in panic mode an unhealthy member is.
    bool up = false;
    // The option `disabled` or the command `disable` has taken the member out of service.
    bool disabled = false;
    // This is the highest revision that a command for the member has named; see execute_command().
    std::int64_t command_revision = 0;
    std::uint64_t weight = 1;
    // While the member is up, its load is in candidates_[candidate_index], where the policy reads
    // it. Otherwise `load_while_down` holds the load. load_of() returns the right one.
    std::size_t candidate_index = 0;
    std::uint32_t load_while_down = 0;
    Time up_since;
    // Counts the queued requests that wait for this particular endpoint.
    std::uint32_t queued = 0;
    // The option keepalive keeps these open for later attempts. The oldest comes first.
    std::vector<IdleConnection> idle_connections;
    // Records `queued` and the time whenever an attempt is sent here; see shortest_queue().
    std::pair<std::uint32_t, Time> queue_at_last_attempt;
    AttemptCounts counts;
  };
  static constexpr std::uint32_t no_endpoint = ~std::uint32_t{0};
  static constexpr std::uint32_t no_attempt = ~std::uint32_t{0};
  // An attempt is one copy of a request, sent to one endpoint. It is kept until the request ends,
  // so that a retry can avoid the endpoints that were tried.
  struct Attempt {
    Ticket ticket;
    Time sent_at;
    // The call is empty once the balancer has stopped waiting for the answer.
    CallId call = {};
    ConnectionId connection = {};
    // Both are slots in attempts_. The attempts of a request form a linked list, newest first.
    std::uint32_t slot = 0;
    std::uint32_t previous_slot = no_attempt;
    // Throughout the class, an endpoint is an index into members_.
    std::uint32_t endpoint = 0;
    bool has_first_token = false;
    // The policy is told of the end of an attempt only if it picked the endpoint for that attempt.
    bool is_picked_by_policy = true;
    // The endpoint has answered on this attempt's connection, which can therefore be reused.
    bool is_answered = false;
    bool opens_connection = false;
    bool reuses_idle_connection = false;
    bool counts_for_max_fails = true;
    bool is_outstanding() const { return static_cast<bool>(call); }
  };
  // A request in flight. An ended request stays in the ring until all older ones have ended.
  struct PendingRequest : balancing::AttemptHistory {
    Ticket ticket;
    Request request;
    // If another balancer has sent the request, the answer goes back through it.
    ReturnPath path;
    // Holds the successful response, or else the outcome of the latest failed attempt.
    Response response{Outcome::failed, 0, {}};
    // The header of the answer is collected here. Its failure is that of the latest attempt, and is
    // empty while the request waits in the queue or for a new attempt's answer.
    AnswerHeader header;
    std::uint32_t last_attempt_slot = no_attempt;
    std::uint32_t redirects = 0;
    // A request that waits in the queue, or for a retry, is meant for this endpoint. With
    // no_endpoint, any endpoint will do.
    std::uint32_t bound_endpoint = no_endpoint;
    // With the option `connections`, this selects one of the client's long-lived connections.
    std::uint32_t client_connection = 0;
    Duration waited_to_be_accepted;
    bool is_queued = false;
    // A request that waits for a retry at the same endpoint still counts as load there.
    bool counts_as_load = false;
    bool ended = false;
    bool is_rejected_on_arrival = false;
  };

  // Returns the latest attempt of a request that satisfies `matches`, or null.
  template <class Predicate>
  Attempt* find_attempt(const PendingRequest& pending, Predicate matches) {
    for (std::uint32_t slot = pending.last_attempt_slot; slot != no_attempt;
         slot = attempts_[slot].previous_slot) {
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

  // --- Requests (balancer.cc) ---
  // A front balancer is another balancer that has this one as an endpoint.
  void answer_front_balancer(NodeId from, const Message& message, Step<Balancer>& step);
  // Returns the limit that refuses a new request, if any.
  FailureCause refusing_limit(Step<Balancer>& step);
  // Says where a redirected request goes next. `server` receives it, and it counts as load at
  // `endpoint`. They differ if the endpoint is itself a balancer, and the server is behind it.
  struct RedirectTarget {
    std::uint32_t endpoint = 0;
    NodeId server;
  };
  void follow_redirect(PendingRequest& pending, Attempt& attempt, NodeId from, NodeId leader,
                       Step<Balancer>& step);
  std::optional<RedirectTarget> redirect_target(const PendingRequest& pending, std::uint32_t asked,
                                                NodeId from, NodeId leader, Step<Balancer>& step);
  void relay_first_token(NodeId from, const balancing::FirstToken& message, Step<Balancer>& step);
  void set_timeout_timer(Step<Balancer>& step);
  void expire_requests(Step<Balancer>& step);
  PendingRequest* find_pending(Ticket ticket, RequestId request);
  void end_request(PendingRequest& pending, Ending ending, Step<Balancer>& step);
  // Ends a request that the balancer itself will not send on.
  void reject(PendingRequest& pending, FailureCause cause, Step<Balancer>& step);
  static Response failure_response(const PendingRequest& pending, Ending ending);
  void release_request(PendingRequest& pending, Step<Balancer>& step);
  void pop_ended_requests();
  // Applies changes of health, and then sends the queued requests for which there is room.
  void finish_step(Step<Balancer>& step);

  // --- Attempts (balancer.cc) ---
  Attempt* outstanding_attempt_at(PendingRequest& pending, NodeId endpoint);
  bool has_outstanding_attempt(PendingRequest& pending);
  void forward_directly(PendingRequest& pending, Step<Balancer>& step);
  Request copy_for_attempt(const PendingRequest& pending) const;
  void send_attempt(PendingRequest& pending, const Request& request, std::uint32_t endpoint,
                    NodeId server, Step<Balancer>& step);
  void expire_attempt(Attempt& attempt, Step<Balancer>& step);
  bool send_hedge(PendingRequest& pending, Step<Balancer>& step);
  void fail_attempt(PendingRequest& pending, Attempt& attempt, balancing::RetryOn failure,
                    const RequestFailure& reason, Step<Balancer>& step);
  void retry_or_end(PendingRequest& pending, Ending ending,
                    std::optional<balancing::RetryOn> failure, Step<Balancer>& step);
  void resume_waiting_request(PendingRequest& pending, Step<Balancer>& step);
  void cancel_attempts(PendingRequest& pending, Ending ending, Step<Balancer>& step);
  // Stops waiting for the answer, and frees the connection. The attempt still counts as load.
  void hang_up(Attempt& attempt, Step<Balancer>& step);
  // A cancelled attempt says nothing about the health of its endpoint.
  enum class AttemptEnd : std::uint8_t { succeeded, failed, cancelled };
  virtual void finish_attempt(Attempt& attempt, AttemptEnd result, Step<Balancer>& step);

  // --- Picks, the queue and connections (balancer_routing.cc) ---
  // With the option `connections`, all requests on a client's connection go to the same endpoint.
  struct LongLivedConnection {
    std::uint32_t endpoint = 0;
    Time opened_at;
    ConnectionId id;
  };
  // The key is the client and its PendingRequest::client_connection.
  using LongLivedConnections = std::map<std::pair<NodeId, std::uint32_t>, LongLivedConnection>;
  // A TCP connection stays open while an attempt or a client's long-lived connection uses it.
  struct ConnectionUsers {
    std::vector<Ticket> attempts;
    std::optional<LongLivedConnections::key_type> client;
  };
  std::uint32_t& load_of(std::uint32_t endpoint) {
    Member& member = members_[endpoint];
    return member.up ? candidates_[member.candidate_index].active : member.load_while_down;
  }
  bool may_accept() const { return config_.max_accepted == 0 || in_flight_ < config_.max_accepted; }
  void arrive(const Arrival& arrival, Step<Balancer>& step);
  void repeat_syn(Step<Balancer>& step);
  void accept(const Arrival& arrival, Step<Balancer>& step);
  // Sends the next attempt to the endpoint that the policy picks, or queues or rejects the request.
  void route(PendingRequest& pending, Step<Balancer>& step);
  void ask_for_load_reports(Step<Balancer>& step);
  virtual std::uint32_t ask_policy(const balancing::Pick& pick);
  std::uint32_t pick_endpoint(PendingRequest& pending, const Request& request,
                              Step<Balancer>& step);
  std::uint32_t reselect(const PendingRequest& pending, balancing::Pick pick);
  bool is_full(std::uint32_t endpoint);
  bool has_tried(const PendingRequest& pending, std::uint32_t endpoint);
  enum class FullEndpoints : std::uint8_t { allowed, excluded };
  bool compute_exclusions(const PendingRequest& pending, FullEndpoints full);
  void send_without_pick(PendingRequest& pending, std::uint32_t endpoint, Step<Balancer>& step);
  std::uint32_t shortest_queue() const;
  void enqueue(PendingRequest& pending, std::uint32_t endpoint, Step<Balancer>& step);
  void stop_waiting(PendingRequest& pending);
  bool is_bound_to_endpoint(const PendingRequest& pending) const;
  void serve_queue(Step<Balancer>& step);
  void close_surplus_connection(Step<Balancer>& step);
  bool has_usable_connection(const PendingRequest& pending) const;
  bool use_long_lived_connection(PendingRequest& pending, Step<Balancer>& step);
  void open_long_lived_connection(const PendingRequest& pending, std::uint32_t endpoint);
  void close_long_lived_connection_of(const PendingRequest& pending, std::uint32_t endpoint,
                                      Step<Balancer>& step);
  void close_long_lived_connection(LongLivedConnections::iterator connection, Step<Balancer>& step);
  void acquire_tcp_connection(const PendingRequest& pending, Attempt& attempt, NodeId server,
                              Step<Balancer>& step);
  void forget_failed_connection(std::uint32_t endpoint, ConnectionId failed, Step<Balancer>& step);
  void release_tcp_connection(const Attempt& attempt, Step<Balancer>& step);

  // --- The set of usable endpoints (balancer_members.cc) ---
  // Returns null if the node is not an endpoint of this balancer.
  const Member* find_member(NodeId node) const;
  std::uint32_t index_of(NodeId node) const;
  // Begins the next round of probes, if they run in rounds, and updates the weights of slow start.
  void on_probe_timer(Step<Balancer>& step);
  void poll_inference_servers(Step<Balancer>& step);
  void apply_health_changes(Step<Balancer>& step) {
    if (health_.take_changed_flag()) refresh_members(step);
  }
  // Returns whether on_marked_down ends the requests and the connections of this endpoint.
  bool must_end_sessions(std::uint32_t endpoint) const;
  // A lost attempt fails without an answer, because its endpoint was killed or marked down.
  void lose_attempts_of_all_requests(std::uint32_t killed_endpoint, Step<Balancer>& step);
  void lose_attempts_of(PendingRequest& pending, std::uint32_t killed_endpoint,
                        ConnectionId connection, Step<Balancer>& step);
  virtual void on_attempt_lost(PendingRequest& pending, Step<Balancer>& step);
  bool is_available(std::size_t i) const;
  // Counts the regular members, and the backups that may get requests now.
  std::size_t members_in_use() const;
  void refresh_members(Step<Balancer>& step);
  void rebuild_candidates(Step<Balancer>& step);
  std::uint64_t current_weight(Member& member);
  void autoscale(Step<Balancer>& step);
  bool execute_command(const Request& request, Step<Balancer>& step);
  // Whether member i is not disabled by the configuration or an operator, and the autoscaler, if
  // there is one, has it running. Its health plays no part; see is_available().
  bool is_enabled_and_started(std::size_t i) const;

  explicit Balancer(const std::shared_ptr<const Config>& config);

  Config config_;
  ClonePtr<balancing::Policy> policy_;
  balancing::Health health_;
  balancing::Retries retries_;
  // Each handler first reads the monotonic clock into this field.
  Time now_;

  // Requests are kept in the order of their tickets, which is also the order of their deadlines.
  // Tickets are consecutive: if first_ticket_ is 7, the request with ticket 9 is pending_[2].
  Ring<PendingRequest> pending_;
  Slab<Attempt> attempts_;
  Ticket first_ticket_{1};
  std::uint64_t in_flight_ = 0;
  bool is_timeout_timer_set_ = false;
  std::optional<balancing::TokenBucket> rate_limit_;
  std::optional<balancing::Breaker> breaker_;
  std::optional<balancing::Throttle> throttle_;
  std::optional<balancing::ConcurrencyLimiter> concurrency_limiter_;

  // A request that ends while it waits stays in queue_ until serve_queue() reaches it.
  // queued_requests_ counts only those that still wait.
  std::deque<Ticket> queue_;
  std::uint64_t queued_requests_ = 0;
  bool is_queue_stalled_ = false;  // See the option takeover_stalls_queue.
  std::uint64_t outstanding_attempts_ = 0;
  std::deque<Arrival> unaccepted_;  // These wait because of max_accepted.
  // These have found the backlog full. The key is that of their timer, and lies above all tickets.
  static constexpr std::uint64_t first_syn_key = std::uint64_t{1} << 48;
  std::map<std::uint64_t, Arrival> turned_away_;
  std::uint64_t next_syn_key_ = first_syn_key;
  LongLivedConnections long_lived_connections_;
  // Idle connections have no entry here.
  HashMap<ConnectionId, ConnectionUsers> connection_users_;
  // Each client uses its long-lived connections in turn, by this count.
  std::map<NodeId, std::uint32_t> requests_by_client_;
  // These buffers back Pick::excluded and Pick::key_text, so that a pick need not allocate them.
  std::vector<std::uint8_t> excluded_;
  std::string key_text_;

  std::vector<Member> members_;
  // The policy sees all members as hosts, and those that are up as candidates.
  std::vector<balancing::Host> hosts_;
  std::vector<balancing::Candidate> candidates_;
  // During a pick, the policy lists here the endpoints that it wants a LoadReport from.
  std::vector<std::uint32_t> load_report_targets_;
  bool any_in_slow_start_ = false;
  std::optional<balancing::Autoscaler> autoscaler_;

  balancing::InferenceView inference_;
  // The policy sets this through Change::poll_engines_every(). At 0, the inference servers are not
  // polled.
  Duration engine_poll_interval_;
};

}  // namespace ballast
