// An endpoint: a queue, FIFO by default, and the servers that take requests from it. It serves
// balancers, and clients that ask it directly.
//
// Each request carries its size as a quantile of the service-time distribution; a faster endpoint
// needs proportionally less time. Requests are therefore equally hard under every policy, and two
// runs that differ only in the policy can be compared request by request. A retry or a hedged copy
// draws a time of its own; see Command::count_attempt().
//
// After its own work, a request may call other groups; see caller.h. It skips those calls if the
// cache has its key.
//
// Probes are answered at once, unless `queue_probes` is set. A crash silently loses the queue,
// the work in progress and the cache.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "algorithms/balancing/cache.h"
#include "algorithms/balancing/caller.h"
#include "algorithms/balancing/load_meter.h"
#include "algorithms/balancing/messages.h"
#include "algorithms/balancing/work_clock.h"
#include "sim/base/distribution.h"
#include "sim/base/ring.h"
#include "sim/protocol/algorithm.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/step.h"

namespace ballast {

namespace balancing {

// The queueing discipline. With processor sharing there is no queue: all requests share the servers
// evenly.
BALLAST_ENUM(Discipline, fifo, lifo, priority, processor_sharing);

struct DrainOptions {
  Duration from;
  Duration lasts = Duration::max();
  std::string why_idle(const Peers& peers) const { return peers.why_too_late(from); }
  static constexpr std::string_view name = "drain";
  static constexpr auto fields = Fields{
      field("from", &DrainOptions::from, "When it begins, by the endpoint's monotonic clock."),
      field("for", &DrainOptions::lasts, "How long it lasts; to the end unless given.")};
};

// When an endpoint sends load reports: see the field `when` below.
BALLAST_ENUM(ReportWhen, with_answers, periodic, idle);
struct ReportOptions {
  ReportWhen when = ReportWhen::with_answers;
  Duration interval = 1_s;
  Duration window = 1_s;
  static constexpr std::string_view name = "reports";
  static constexpr auto fields = Fields{
      field("when", &ReportOptions::when,
            "with_answers: with every answer. periodic: every interval, to all known "
            "balancers. idle: when the endpoint becomes idle, to one random balancer."),
      field("interval", &ReportOptions::interval, "The time between periodic reports.")
          .at_least(1'000)
          .only_if([](auto& c) { return c.when == ReportWhen::periodic; }, "when is not periodic"),
      field("window", &ReportOptions::window,
            "The window over which utilization and rates are measured.")
          .at_least(1'000)};
};

struct RequestKindOptions {
  std::uint32_t share = 1;
  Distribution service;
  static constexpr std::string_view name = "kind";
  static constexpr auto fields = Fields{
      field("share", &RequestKindOptions::share,
            "How many of the requests are of this kind, in proportion to the others.")
          .at_least(1)
          .at_most(1'000'000),
      field("service", &RequestKindOptions::service, "How long such a request takes at speed 1.")
          .needed()};
};

struct SharedResourceOptions {
  Distribution hold_time = Distribution::constant(1_ms);
  std::uint32_t concurrency = 1;
  static constexpr std::string_view name = "shared_resource";
  static constexpr auto fields =
      Fields{field("hold_time", &SharedResourceOptions::hold_time,
                   "How long a request holds the lock or the disk, whatever the endpoint's speed.")
                 .needed(),
             field("concurrency", &SharedResourceOptions::concurrency,
                   "How many requests can use the resource at once: 1 for a lock.")
                 .limits_capacity()
                 .at_least(1)
                 .at_most(1'000'000)};
};

struct WarmUpOptions {
  Ratio factor{1, 1};
  Duration lasts;
  std::string problem() const { return factor < Ratio{1, 1} ? "factor must be at least 1" : ""; }
  // Returns how long a service takes that begins so long after the start.
  Duration slowed(Duration service, Duration age) const;
  static constexpr std::string_view name = "warm_up";
  static constexpr auto fields = Fields{
      field("factor", &WarmUpOptions::factor, "How many times as long a request takes at first.")
          .needed()
          .at_most(1'000),
      field("for", &WarmUpOptions::lasts, "The factor falls linearly to 1 within this time.")
          .needed()
          .at_least(1)};
};

struct EndpointConfig : AlgorithmConfig {
  static constexpr std::string_view service_options[] = {"service", "kinds"};

  Distribution service = Distribution::exponential(10_ms);
  Ratio speed{1, 1};
  std::uint32_t concurrency = 1;
  std::uint64_t queue_limit = 1'000'000;
  Discipline discipline = Discipline::fifo;
  std::optional<DrainOptions> drain;
  std::optional<ReportOptions> reports;
  std::vector<RequestKindOptions> kinds;
  std::optional<Duration> max_wait;
  std::optional<SharedResourceOptions> shared_resource;
  std::uint32_t priority_levels = 1;
  bool queue_probes = false;
  std::optional<Duration> keepalive_timeout;
  std::vector<CallOptions> calls;
  bool async = false;
  std::optional<CacheOptions> cache;
  std::optional<WarmUpOptions> warm_up;
  bool begins_settled = false;

  std::string problem() const override;
  Traits traits() const override;
  bool needs_peers() const override { return !calls.empty(); }
  std::string connect(const Peers& peers) override;
  std::vector<Callee> callees() const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;
  // Returns the highest throughput of the endpoint, in thousandths of a job per second.
  // This leaves out the time for which workers wait for calls.
  std::uint64_t capacity() const override;
  std::uint64_t rarity_of_long_jobs() const override;
  Duration wait_before_retry() const override;
  void begin_settled() override { begins_settled = true; }
  StartUp start_up() const override;
  // Returns the service time at speed 1 of a request with this Command::work. `redrawn` is the
  // quantile that a later attempt has drawn for itself.
  Duration service_time_of(std::uint64_t work, std::optional<std::uint64_t> redrawn = {}) const;
  void notes(const Peers& peers, Notes notes) const override;

  static constexpr std::string_view name = "endpoint";
  static constexpr Applies without_sharing{
      [](auto& c) { return c.discipline != Discipline::processor_sharing; },
      "no request waits under processor_sharing"};
  static constexpr Applies with_queue{
      [](auto& c) { return c.queue_limit > 0 || c.discipline == Discipline::processor_sharing; },
      "queue_limit is 0, so no request waits"};
  static constexpr auto fields = Fields{
      field("service", &EndpointConfig::service,
            "The service time of a request at speed 1, without queueing. If the workload replays "
            "a file with service times, those are the default.")
          .for_example(R"({"exponential": "10ms"})")
          .only_if([](auto& c) { return c.kinds.empty(); },
                   "each of the kinds has its own service time"),
      field("speed", &EndpointConfig::speed,
            "How fast this endpoint works: at 2 every request takes half as long.")
          .limits_capacity()
          .at_most(1'000'000),
      field("concurrency", &EndpointConfig::concurrency,
            "How many requests are served at once, each at full speed.")
          .limits_capacity()
          .at_least(1)
          .at_most(1'000'000),
      field("queue_limit", &EndpointConfig::queue_limit,
            "How many more may wait; a request that finds the queue full is refused.")
          .limits_capacity(),
      field("discipline", &EndpointConfig::discipline,
            "The order of service: fifo, lifo, priority (see priority_levels), or "
            "processor_sharing, where all requests share the servers.")
          .applies(with_queue),
      field("calls", &EndpointConfig::calls,
            "The calls to other groups that each request makes after its own service, in this "
            "order. The request fails if one of them does, unless that is optional.")
          .group_wide(),
      field("async", &EndpointConfig::async,
            "Whether a request frees its worker while it waits for its calls, as in an event loop. "
            "Otherwise it counts against concurrency meanwhile, as in a thread pool.")
          .only_if([](auto& c) { return !c.calls.empty(); }, "the endpoint has no calls"),
      field("cache", &EndpointConfig::cache,
            "A cache of the requests' keys. A hit skips the calls, and a miss whose calls all "
            "succeed fills it. It is empty after each start.")
          .for_example(R"({"keys": 10000})"),
      field("warm_up", &EndpointConfig::warm_up,
            "A cold start: the endpoint is slower for a while after each start, also after one by "
            "an autoscaler.")
          .for_example(R"({"factor": 3, "for": "30s"})"),
      field("drain", &EndpointConfig::drain,
            "A period in which the endpoint asks for no new requests and finishes those it has."),
      field("reports", &EndpointConfig::reports,
            "When the endpoint reports its load; null: only when a balancer asks."),
      field("kinds", &EndpointConfig::kinds,
            "Kinds of requests, each with a service time of its own, instead of service. A "
            "request is of the same kind at every endpoint that has the same shares."),
      field("max_wait", &EndpointConfig::max_wait,
            "How long a request may wait in the queue before it is refused; null: no limit. "
            "Requests in service are not affected.")
          .at_least(1)
          .applies(without_sharing, with_queue),
      field("shared_resource", &EndpointConfig::shared_resource,
            "A shared resource, such as a lock or a disk, that each request uses halfway through "
            "its service, in FIFO order. The request keeps its server meanwhile, like a blocked "
            "thread. Null: none."),
      field("priority_levels", &EndpointConfig::priority_levels,
            "Under the discipline priority, a request's priority is its key modulo this number; 0 "
            "is the most urgent.")
          .at_least(1)
          .at_most(1'000'000)
          .only_if([](auto& c) { return c.discipline == Discipline::priority; },
                   "the discipline is not priority"),
      field("queue_probes", &EndpointConfig::queue_probes,
            "Whether probes wait in the queue like requests, so that overload can make a balancer "
            "take the endpoint out.")
          .applies(without_sharing),
      field("keepalive_timeout", &EndpointConfig::keepalive_timeout,
            "Over TCP: the endpoint closes a connection that has been idle for this long, as "
            "Node.js does after 5s. A request that is on its way just then fails. Null: never.")
          .at_least(1)
          .only_if(&Peers::has_tcp, R"(the network needs "transport": "tcp")")};
};

//   done    The earliest task ends.
//   report  A periodic load report is due.
//   expire  The oldest queued request may have exceeded max_wait.
//   idle    A connection, whose id is the timer's key, has reached keepalive_timeout.
//   call    An attempt of a call has timed out, or its backoff is over. The key names the call.
BALLAST_ENUM(EndpointTimer, done, report, expire, idle, call);

struct EndpointState {
  std::uint64_t waiting = 0;
  std::uint64_t in_progress = 0;
  BALLAST_DESCRIBE_AS("endpoint", EndpointState, waiting, in_progress);
};

}  // namespace balancing

// Invariants:
//   - A job is answered once, unless it is cancelled or the endpoint crashes.
//   - No job waits while a server is free, and at most queue_limit jobs wait.
class Endpoint : public Algorithm {
 public:
  using Config = balancing::EndpointConfig;
  using Message = balancing::Message;
  using Timer = balancing::EndpointTimer;
  using State = balancing::EndpointState;

  static constexpr std::string_view name = "endpoint";
  static constexpr std::string_view summary =
      "A server behind a balancer: one queue, random service times, a limit of concurrency.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations{Operation::work};
  enum class Goal : std::uint8_t { job_arrived };
  static constexpr std::array goals = {GoalInfo{
      "job_arrived", "A job arrived at an endpoint.",
      "no job arrived at any endpoint; it needs a workload, or a balancer that routes to it"}};

  explicit Endpoint(Config config);

  void on_start(Step<Endpoint>& step);
  void on_message(NodeId from, const Message& message, Step<Endpoint>& step);
  void on_timer(Timer timer, Step<Endpoint>& step);
  void on_request(const Request& request, Step<Endpoint>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Endpoint>& step);
  void on_connection_error(const ConnectionError& error, Step<Endpoint>& step);
  bool wants_connection_errors() const { return !config_.calls.empty(); }
  void on_stop(Step<Endpoint>& step);
  std::optional<Timer> on_degradation(const Degradation& degradation, Time now);

  State state() const { return {waiting_count(), in_flight() - waiting_count()}; }
  std::uint64_t queue_length() const { return waiting_count(); }
  Ratio busy_share() const {
    return {std::min<std::uint64_t>(jobs_in_service(), config_.concurrency), config_.concurrency};
  }
  std::uint64_t priming_steps() const { return priming_ ? priming_->lookups() : 0; }
  static constexpr std::array metric_names = {queued_requests, busy_workers, blocked_workers};
  std::vector<NodeMetric> metrics(std::span<const NodeId>) const {
    if (config_.calls.empty()) return {{queued_requests, waiting_count()}};
    return {{queued_requests, waiting_count()},
            {busy_workers, jobs_in_service()},
            {blocked_workers, config_.async ? 0 : calling_jobs_.size()}};
  }

 private:
  // With the option shared_resource, a job has three stages: half of its service, the use of the
  // resource, and the other half. Without the option, it is served as a whole.
  enum class Stage : std::uint8_t { whole, first_half, shared_resource, second_half };
  // A job is a request or a probe that has arrived and is not answered yet.
  struct Job {
    ReturnPath path;
    RequestId request;
    // The size of a request is a quantile of the service times, as a fraction of 2^64.
    std::uint64_t work = 0;
    std::optional<std::uint64_t> redrawn;  // See EndpointConfig::service_time_of().
    std::uint64_t key = 0;
    Time arrived;
    // The job has waited for this long, for a server and for the shared resource. Under processor
    // sharing, it waits for the share of the time in which the servers work on other jobs.
    Duration queued;
    Duration service;  // This is set when the job begins.
    Time resource_wanted_at;
    Time work_clock_at_begin;
    // This is set only while the load is metered. The count includes this job.
    std::uint32_t in_flight_at_arrival = 0;
    // This random word decides whether `fail_requests` hits the job. It is drawn only once, because
    // a job is tested up to three times, and would otherwise fail more often than the fault says.
    std::optional<std::uint32_t> error_draw;
    // The job has met that fault or its deadline in the queue, and fails without any work.
    FailureCause skipped_for;
    // A probe that came as a message keeps its round in `work`. A read request is a probe too.
    bool is_probe = false;
    ConnectionId connection;
    // A cancelled job stays in the queue, and is skipped when its turn comes.
    bool cancelled = false;
    Stage stage = Stage::whole;
    std::optional<bool> is_cache_hit;
    bool skips_calls = false;
    // The job is refused if it is still queued at this time.
    Time expires_at = Time::max();
    // The sender has said that it waits only until this time.
    Time deadline = Time::max();
  };
  // The LIFO and priority queues serve the lowest rank first, and equal ranks in order of arrival.
  struct RankedJob {
    std::uint64_t rank = 0;
    std::uint64_t sequence = 0;
    Job job;
    // Heaps have their greatest element on top.
    friend bool operator<(const RankedJob& a, const RankedJob& b) {
      return a.rank != b.rank ? b.rank < a.rank : b.sequence < a.sequence;
    }
  };
  // A task is a stage of a job that is in service.
  struct Task {
    // The end is a time of advance_service_clock(). Among equal ends, the task that began first
    // ends first.
    Time end;
    std::uint64_t sequence = 0;
    Job job;
    // Heaps have their greatest element on top.
    friend bool operator<(const Task& a, const Task& b) {
      return a.end != b.end ? b.end < a.end : b.sequence < a.sequence;
    }
  };

  void accept_job(Job& job, Step<Endpoint>& step);
  void accept_probe(Job& probe, Step<Endpoint>& step);
  void answer_probe(Job probe, Step<Endpoint>& step) const;
  void enqueue(Job& job, Step<Endpoint>& step);
  void refuse(const Job& job, FailureCause cause, Step<Endpoint>& step);
  void cancel(NodeId balancer, const balancing::Cancel& message, Step<Endpoint>& step);
  bool is_hit_by_errors(Job& job, Step<Endpoint>& step) const;
  FailureCause failure_without_work(Job& job, Step<Endpoint>& step) const;
  void push_to_queue(const Job& job);
  void begin_next_job(Step<Endpoint>& step);
  void begin_job(Job& job, Step<Endpoint>& step);
  Duration service_time_of(const Job& job) const;
  Duration time_lost_to_sharing(const Job& job) const;
  void begin_task(const Job& job, Duration service);
  bool begin_next_stage(Job& job);
  void enter_shared_resource(Job job);
  void leave_shared_resource();
  void expire_queued_jobs(Step<Endpoint>& step);
  void start_cold();
  void look_up(Job& job, Step<Endpoint>& step);
  void finish_calls(Step<Endpoint>& step);
  void meter_busy_servers();
  void finish_job(Job& job, balancing::JobEnd end, Step<Endpoint>& step);
  void report_and_reply(const Job& job, const balancing::JobEnd& end, Step<Endpoint>& step);
  void reply(const Job& job, const balancing::JobEnd& end, Step<Endpoint>& step);
  void release_connection(const Job& job, Step<Endpoint>& step);
  void report_to(NodeId balancer, Step<Endpoint>& step);
  void set_done_timer(Step<Endpoint>& step);
  Time advance_service_clock();
  void remember_balancer(NodeId balancer);
  void exit_if_drained(Step<Endpoint>& step) const;
  bool is_draining() const;
  std::size_t waiting_count() const {
    return fifo_queue_.size() + ranked_heap_.size() - cancelled_in_queue_;
  }
  // Counts the jobs that hold a server.
  std::size_t jobs_in_service() const {
    return running_tasks_.size() + waiting_for_resource_.size() +
           (config_.async ? 0 : calling_jobs_.size());
  }
  std::size_t in_flight() const {
    return waiting_count() + jobs_in_service() + (config_.async ? calling_jobs_.size() : 0);
  }
  bool is_processor_sharing() const {
    return config_.discipline == balancing::Discipline::processor_sharing;
  }

  Config config_;
  // The discipline decides which of the two queues is in use.
  Ring<Job> fifo_queue_;
  std::vector<RankedJob> ranked_heap_;
  std::size_t cancelled_in_queue_ = 0;
  std::uint64_t jobs_ranked_ = 0;
  // This heap has the task that ends first on top.
  std::vector<Task> running_tasks_;
  std::uint64_t tasks_begun_ = 0;
  // These jobs wait for the shared resource, and keep their servers meanwhile.
  std::vector<Job> waiting_for_resource_;
  std::uint32_t resource_holders_ = 0;
  balancing::Caller caller_;
  // These jobs wait for their calls. The key is the number from Caller::begin().
  HashMap<std::uint32_t, Job> calling_jobs_;
  std::optional<balancing::KeyCache> cache_;
  std::optional<balancing::Priming> priming_;  // See AlgorithmConfig::begin_settled().
  std::optional<Time> cold_since_;
  bool is_stopping_ = false;
  bool is_expire_timer_set_ = false;
  // This is Time::max() while the timer `done` is not set.
  Time done_timer_at_ = Time::max();

  balancing::WorkClock work_clock_;
  RequestErrors errors_;

  // Under processor sharing, virtual time is the service that a job present since the start would
  // have received, in units of 1/16 ns. With four jobs on one server, it advances at a quarter of
  // the usual rate. The virtual end of a task therefore stays fixed while other jobs come and go.
  Time virtual_time_;
  Time virtual_time_updated_at_;  // This is a reading of work_clock_.

  // The handlers first read the monotonic clock into this field.
  Time now_;
  // Periodic and idle reports go to balancers that have contacted this endpoint. The
  // list is sorted.
  std::vector<NodeId> balancers_;
  // With keepalive_timeout, a connection becomes idle when its count reaches 0.
  std::map<ConnectionId, std::uint32_t> open_requests_by_connection_;
  balancing::LoadMeter meter_;
  // The load is measured only if reports are configured, or once a balancer has asked for one.
  bool is_load_metered_ = false;
};

}  // namespace ballast
