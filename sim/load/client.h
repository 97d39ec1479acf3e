// A client sends requests, follows redirects, retries, times out, and reports the results. Unlike
// an algorithm's process, it is part of the simulator and has its own random streams.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/base/ring.h"
#include "sim/load/arrival_schedule.h"
#include "sim/load/command_generator.h"
#include "sim/load/extra_reads.h"
#include "sim/load/players.h"
#include "sim/load/server_chooser.h"
#include "sim/load/sessions.h"
#include "sim/load/workload.h"
#include "sim/protocol/host/process.h"

namespace ballast {

struct ClientSettings {
  Workload workload;
  std::uint64_t seed = 0;
  std::uint32_t number = 0;       // Clients are numbered from 0.
  std::vector<NodeId> targets;    // Requests go to these nodes. There must be at least one.
  std::uint32_t servers = 0;      // The nodes 1 to `servers` are servers.
  ClonePtr<JobSource> jobs = {};  // This is null unless the workload has a job model.
  // Clients can share the result of Replay::service_times(). Without it, each sorts its own copy.
  std::optional<SharedList<Duration>> service_times = {};
  // Makes the client turn to the next server after any answer but a success. Real servers
  // and their models need this, because their errors name no leader.
  bool switches_server_on_error = false;
  // Any target does a job as well as any other. The client then spreads its jobs, unless it is
  // sticky, and each attempt draws its own service time.
  bool has_interchangeable_servers = false;
};

// Reports Invoked to the history when an operation begins, and Returned when it is over. An
// operation begins when it is due; retries repeat its request id and are not operations.
//
// Other classes decide what to ask, when, and of which server. They set no timers and never call
// the client: it polls them when a timer fires, and tells them the outcomes.
class Client final : public Process {
 public:
  explicit Client(ClientSettings settings);

  std::unique_ptr<Process> clone() const override;
  void attach(Pools&) override {}
  void start(StepContext& context) override;
  void deliver(NodeId from, PayloadRef payload, StepContext& context) override;
  bool handles_connection_errors() const override { return true; }
  void fire(std::uint32_t timer, StepContext& context) override;
  void crash(std::uint64_t durable) override;
  void reseed(std::uint64_t seed) override;
  std::uint64_t journal_size() const override { return 0; }
  bool awaits_answer(const RequestId& request) const override;
  bool awaits_value(const RequestId& request) const override;
  NodeId named_server_of(const RequestId& request) const override;
  void set_load(const Load& load) override { load_faults_ = load; }

  std::string_view algorithm() const override { return "client"; }
  std::uint32_t timer_count() const override;
  std::string_view timer_name(std::uint32_t timer) const override;
  std::uint64_t state_digest() const override;
  void write_state(JsonWriter& w) const override;
  std::string_view record_name(std::uint64_t) const override { return {}; }
  void write_record(std::uint64_t, JsonWriter&) const override {}

 private:
  enum class RequestSource : std::uint8_t { open_loop, closed_loop, script, recording };

  // A request times out or is retried at this time, unless it has ended by then.
  struct Deadline {
    Time at;
    std::uint32_t session = 0;
    std::uint64_t sequence = 0;
  };

  // The arrival timer begins the next request of an open loop, a script or a recording.
  static constexpr std::uint32_t arrival_timer = 0;
  // Timeouts, retries, extra reads and users' follow-up requests share one timer; see
  // arm_deadline_timer().
  static constexpr std::uint32_t deadline_timer = 1;
  // Session i of a closed loop has the timer first_think_timer + i.
  static constexpr std::uint32_t first_think_timer = 2;

  // These functions, in client.cc, take the requests that are due from their sources.
  void play_script(StepContext& context);
  void play_recording(StepContext& context);
  void begin_arrival(StepContext& context);
  void begin_random_request(std::uint32_t session_index, StepContext& context);
  void begin_due_follow_ups(StepContext& context);
  void begin_extra_reads(StepContext& context);
  // In a partly open loop (Schroeder, Wierman and Harchol-Balter, NSDI 2006), users arrive whatever
  // the latency, but each later request of a user, a follow-up, waits for the previous answer.
  bool is_partly_open_loop() const { return jobs_ && request_source_ == RequestSource::open_loop; }

  // These functions, in client_requests.cc, follow a request from its first attempt to its end.
  void begin_request(std::uint32_t session_index, const Command& requested, StepContext& context,
                     std::optional<std::uint32_t> forced_target = {});
  void set_deadlines(std::uint32_t session_index, StepContext& context);
  void send_attempt(std::uint32_t session_index, StepContext& context);
  bool spend_retry_budget(ClientSession& session);
  void send_to_next_server(std::uint32_t session_index, StepContext& context);
  void handle_start_of_streamed_reply(PayloadRef payload, StepContext& context);
  bool waits_for(const ClientSession& session, NodeId server) const;
  void handle_connection_error(const ConnectionError& error, StepContext& context);
  void handle_overload(std::uint32_t session_index, StepContext& context);
  void retry_unanswered(std::uint32_t session_index, StepContext& context);
  void handle_deadlines(StepContext& context);
  void end_request(std::uint32_t session_index, Completion outcome, std::int64_t value,
                   StepContext& context, Duration min_think_time = {});
  bool is_obsolete(const Deadline& deadline) const {
    const ClientSession& session = sessions_[deadline.session];
    return !session.is_busy || session.sequence != deadline.sequence;
  }

  // Makes the deadline timer fire no later than `at`; Time::max() has no effect. Only the earliest
  // time is kept, so each user of the timer must ask again whenever it has fired.
  void arm_deadline_timer(Time at, StepContext& context);
  static void set_timer(std::uint32_t timer, Duration after, StepContext& context);

  Workload workload_;
  std::uint32_t client_index_;
  bool switches_server_on_error_;
  bool has_interchangeable_servers_;
  Load load_faults_;
  ServerChooser server_chooser_;

  RequestSource request_source_ = RequestSource::open_loop;
  bool gives_job_sizes_ = false;  // A script or a recording says how large each job is.
  ArrivalSchedule arrivals_;
  CommandGenerator command_generator_;
  ScriptPlayer script_;
  RecordingPlayer recording_;
  ClonePtr<JobSource> jobs_;
  ReadBackQueue read_backs_;
  FinalReadQueue final_reads_;
  RestartReadQueue restart_reads_;

  SessionTable sessions_;
  // All entries of a queue have the same delay, so appending keeps it in time order as long as the
  // clock does not jump back. The entries of ended requests are dropped when they reach the front.
  Ring<Deadline> timeout_deadlines_;
  Ring<Deadline> retry_deadlines_;
  Time deadline_timer_due_ = Time::max();
  // These retries wait for their backoff. The waits differ, so a queue would not be in order.
  std::multimap<Time, Deadline> backoffs_;
  RetryBudget retry_budget_;
  Stream duplicate_stream_;  // Decides which requests are sent twice; see Load::twice.
  std::optional<Time> last_success_;
};

}  // namespace ballast
