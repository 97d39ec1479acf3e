// Makes an endpoint's calls to its dependencies.
//
// A job goes through the list of calls in stages. A stage is one call, or all the calls of
// neighbouring parallel entries. The next stage begins when all calls of the present one have
// ended, and only if they have all succeeded or are optional.
//
// A call is a new request, whose client is this node. It has one attempt at a time. When an attempt
// times out, the caller hangs up, as an HTTP client does. The callee does not notice and still does
// the work, but its answer is worthless. That waste is what keeps a retry storm going.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "algorithms/balancing/admission.h"
#include "algorithms/balancing/call_options.h"
#include "algorithms/balancing/retries.h"
#include "algorithms/common/store_call.h"
#include "sim/base/hash_map.h"
#include "sim/base/ring.h"
#include "sim/base/slab.h"
#include "sim/protocol/step.h"

namespace ballast {

class Endpoint;

namespace balancing {

// A job succeeds without a failure, or in spite of one that only degrades its answer.
struct JobEnd {
  RequestFailure failure = {};
  bool is_degraded = false;

  bool is_success() const { return !failure || is_degraded; }
  // Keeps the first failure, but lets one that fails the job replace one that does not.
  void add(const RequestFailure& next, bool only_degrades) {
    if (!failure || (is_degraded && !only_degrades)) *this = {next, only_degrades};
  }
};

// Invariants:
//   - Each job that begin() has accepted comes out of take_result() exactly once.
//   - A call has its timer set from its beginning to its end.
class Caller {
 public:
  struct Result {
    std::uint32_t job = 0;
    JobEnd end;
  };

  // REQUIRES that the options are connected.
  explicit Caller(const std::vector<CallOptions>& calls);

  // Begins the calls for a request, and returns a number for this job, which is unique until its
  // result is taken. `deadline` is on the monotonic clock, and is Time::max() if there is none.
  std::uint32_t begin(const RequestId& request, std::uint64_t key, Time deadline,
                      Step<Endpoint>& step);
  // The job sends no further attempt.
  void cancel(std::uint32_t job) { jobs_[job].is_cancelled = true; }
  // Returns a job whose calls have ended. Any of the other functions may end some.
  std::optional<Result> take_result();

  void on_answer(NodeId from, const Answer& answer, Step<Endpoint>& step);
  void on_connection_error(const ConnectionError& error, Step<Endpoint>& step);
  void on_timer(Step<Endpoint>& step);

 private:
  // The state that all calls of one entry of the option `calls` share.
  struct Dependency {
    // `index` is the entry's place in `calls`.
    Dependency(const CallOptions& given, std::size_t index);

    std::shared_ptr<const CallOptions> options;
    Retries retries;
    std::optional<Breaker> breaker;
    // Calls are spread over all nodes until a store's redirect shows that not every node serves.
    bool follows_leader = false;
    Contact leader;
    std::uint64_t open_calls = 0;
    FailureCause call_timed_out;
    FailureCause attempt_timed_out;
    FailureCause breaker_open;
    FailureCause retry_denied;
  };
  struct JobProgress {
    RequestId request;
    std::uint64_t key = 0;
    Time deadline;
    std::size_t dependency = 0;     // The job has begun all calls of the earlier dependencies.
    std::uint32_t calls_begun = 0;  // It has begun this many of the present one.
    std::size_t next_server = 0;
    std::uint32_t open_calls = 0;
    JobEnd end = {};
    bool is_cancelled = false;

    bool needs_calls() const { return end.is_success() && !is_cancelled; }
  };
  struct Attempt {
    Ticket ticket;
    NodeId server;
    ConnectionId connection;
    CallId wait;
  };
  // Each slot of calls_ is a session in the sense of RequestId, so it keeps its sequence number.
  struct Call {
    std::uint32_t slot = 0;
    Request request;
    std::uint32_t job = 0;
    std::size_t dependency = 0;
    std::size_t next_server = 0;
    AttemptHistory history;
    Time deadline;
    std::uint32_t redirects = 0;
    std::optional<Attempt> attempt;  // There is none during a backoff.
    RequestFailure failure;          // The latest attempt that has failed did so for this reason.
  };

  void begin_next_stage(std::uint32_t job_number, Step<Endpoint>& step);
  void begin_call(std::uint32_t job_number, Step<Endpoint>& step);
  void begin_attempt(Call& call, Step<Endpoint>& step);
  void send(Call& call, NodeId server, Step<Endpoint>& step);
  void hang_up(Call& call, bool keeps_connection, Step<Endpoint>& step);
  void fail_attempt(Call& call, RetryOn failure, const RequestFailure& reason,
                    Step<Endpoint>& step);
  void end_call(Call& call, bool succeeded, Step<Endpoint>& step);
  FailureCause expired_timeout(const Call& call, Time now) const;
  bool is_still_needed(const Call& call, Time now) const;
  Call* find_call(Ticket ticket, const RequestId& request);

  std::vector<Dependency> dependencies_;
  Slab<JobProgress> jobs_;
  Ring<std::uint32_t> ended_jobs_;
  Slab<Call> calls_;
  HashMap<Ticket, std::uint32_t> call_of_attempt_;
  Ticket last_ticket_;
  // This is random, so that a store does not take the calls after a restart for old duplicates.
  std::optional<std::uint32_t> first_session_;
  // Over TCP, a connection carries one attempt at a time, and is used again after its answer.
  std::map<NodeId, std::vector<ConnectionId>> idle_connections_;
};

}  // namespace balancing
}  // namespace ballast
