// A client sends requests, follows redirects, retries, times out, and states the results as facts.
// Unlike an algorithm's process, it is part of the simulator and has its own random streams.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/base/ring.h"
#include "sim/load/pacer.h"
#include "sim/load/workload.h"
#include "sim/protocol/host/process.h"

namespace ballast {

struct ClientSettings {
  Workload workload;
  std::uint64_t seed = 0;
  std::uint32_t number = 0;  // of this client, from 0
  std::vector<NodeId> targets;
  std::uint32_t servers = 0;      // nodes 1 to `servers` are servers
  ClonePtr<JobSource> jobs = {};  // null without a job model
  // Replay::service_times(), if the clients share them.
  std::optional<SharedList<Duration>> service_times = {};
  // Whether the client turns to the next server after an error. Real servers name no leader.
  bool leaves_after_errors = false;
};

// States Invoked when an operation begins and Returned when it is over, for the history. An
// operation begins when it is due; retries repeat its request id and are not operations.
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
  bool awaits_value(const RequestId& request) const override;
  void set_load(const Load& load) override { load_ = load; }

  std::string_view algorithm() const override { return "client"; }
  std::uint32_t timer_count() const override;
  std::string_view timer_name(std::uint32_t timer) const override;
  std::uint64_t state_digest() const override;
  void write_state(JsonWriter& w) const override;
  std::string_view record_name(std::uint64_t) const override { return {}; }
  void write_record(std::uint64_t, JsonWriter&) const override {}

 private:
  // Timers: the next arrival, the earliest deadline, and one for each session of a closed loop.
  static constexpr std::uint32_t arrival_timer = 0;
  static constexpr std::uint32_t deadline_timer = 1;
  static constexpr std::uint32_t first_session_timer = 2;
  static constexpr std::size_t max_read_backs = 5;
  static constexpr std::uint32_t max_final_reads = 6;  // at once; a burst could overload the store
  // Redirects are followed at once; this limit stops redirect loops.
  static constexpr std::uint32_t max_redirections = 4;
  // A refusal takes no time, so a closed loop would spin without this.
  static constexpr Duration reconnect_pause{100'000'000};

  // Over TCP, a session keeps a connection to each server that it has asked, as with HTTP/1.1.
  struct Connection {
    NodeId server;
    ConnectionId id;
    bool awaits_answer = false;
  };

  struct Session {
    bool busy = false;
    bool streaming = false;  // the answer has begun
    bool retried = false;
    bool reads_back = false;
    bool is_final_read = false;
    bool directed = false;       // the first server was not the client's own choice
    std::uint64_t sequence = 0;  // of the first part; the other parts follow consecutively
    Command command;
    std::uint32_t attempts = 0;      // so far
    std::uint32_t open = 0;          // parts that are not answered
    std::vector<bool> answered;      // by part, if there is more than one
    std::uint32_t first = 0;         // index into targets of the first server tried
    std::uint32_t target = 0;        // index into targets of the latest server tried
    NodeId leader;                   // replaces `target` after a redirect to a non-target
    std::uint32_t redirections = 0;  // since the last timer
    std::uint64_t given_up = 0;      // sequence number of the latest request that timed out
    std::vector<Connection> connections;
  };

  // A timeout or retry of a session; ignored if the request has finished by then.
  struct Due {
    Time at;
    std::uint32_t session = 0;
    std::uint64_t sequence = 0;
  };

  // The settings of a closed loop; null for an open loop or a script.
  const Closed* closed() const {
    return settings_.workload.script ? nullptr : std::get_if<Closed>(&settings_.workload.arrivals);
  }
  bool replays() const {
    return !settings_.workload.script &&
           std::holds_alternative<Replay>(settings_.workload.arrivals);
  }
  // A partly open loop (Schroeder, Wierman and Harchol-Balter, NSDI 2006): sessions arrive whatever
  // the latency, and each later turn follows an answer.
  bool is_partly_open() const {
    return settings_.jobs && !settings_.workload.script && closed() == nullptr && !replays();
  }
  void continue_sessions(StepContext& context);
  void play_script(StepContext& context);
  std::uint32_t free_session();
  bool retries(const Session& session) const;
  // Takes one retry out of the budget, if there is one left.
  bool may_retry();
  std::uint32_t parts(const Session& session) const {
    return session.command.operation == Operation::work ? settings_.workload.fan_out : 1;
  }
  // Marks a part as answered. Returns whether all parts are answered now.
  bool mark_answered(Session& session, std::uint64_t part) const;
  std::uint32_t after(std::uint32_t target) const {
    return (target + 1) % static_cast<std::uint32_t>(settings_.targets.size());
  }
  // Without a `target`, the client chooses the first server.
  void begin(std::uint32_t session, const Command& command, StepContext& context,
             std::optional<std::uint32_t> target = {});
  void aim(std::uint32_t session, std::optional<std::uint32_t> target);
  std::optional<std::uint32_t> index_of(NodeId target) const;
  void note_value(const Session& session, std::int64_t result, StepContext& context);
  void read_back(StepContext& context);
  void read_changed_keys(StepContext& context);
  // The time for which final reads still hold back random requests.
  Duration pause_left(Time now) const;
  void choose_fresh_key(Command& command);
  void send(std::uint32_t session, StepContext& context);
  static void send_to(NodeId server, PayloadRef request, Session& session, StepContext& context);
  void send_part(std::uint32_t session, std::uint32_t part, StepContext& context);
  // In a closed loop, the session then waits for at least `pause`.
  void end(std::uint32_t session, Completion outcome, std::int64_t value, StepContext& context,
           Duration pause = {});
  void take_error(const ConnectionError& error, StepContext& context);
  void take_refusal(std::uint32_t session, StepContext& context);
  void expire(StepContext& context);
  void arm(Time at, StepContext& context);
  void prefer(NodeId answered);
  void avoid(const Session& failed);
  void retry(std::uint32_t index, StepContext& context);
  Duration think(const Closed& closed_loop);
  // Sets the timer for the next arrival of an open loop, if there is one.
  void await_arrival(StepContext& context);
  void play_replay(StepContext& context);
  void see_reply_begun(PayloadRef payload, StepContext& context);
  void set_pacer();
  Duration since_start(StepContext& context) const {
    return context.local_now - (Time{} + settings_.workload.start);
  }
  Duration paced(Duration pause) const;
  bool is_finished(const Due& due) const;
  Command next_command();
  RequestId id(std::uint32_t session, StepContext& context, std::uint32_t part = 0) const;
  static void set_timer(std::uint32_t timer, Duration after, StepContext& context);

  ClientSettings settings_;
  std::vector<ScriptedOperation> script_;  // of this client, in the order of time
  std::size_t next_scripted_ = 0;
  Distribution gaps_;                  // open loop: between arrivals
  std::optional<Duration> first_gap_;  // periodic: this client's turn among all clients
  std::optional<Pacer> pacer_;         // open loop whose rate changes
  std::size_t next_replayed_ = 0;      // of n clients, each takes every nth request
  KeyPicker picker_;
  Wide retry_credit_ = 0;  // retries that the budget allows, times its denominator
  OperationMix::Weights weights_{};
  std::uint64_t weight_total_ = 0;
  Stream arrivals_;
  Stream operations_;
  Stream keys_;
  Stream works_;
  Stream submits_;  // which requests are sent twice
  Load load_;
  std::int64_t next_value_ = 0;
  std::vector<std::int64_t> last_seen_;      // by key, for cas and read_back
  std::vector<std::uint64_t> to_read_back_;  // keys
  std::uint32_t read_back_target_ = 0;
  std::set<std::uint64_t> changed_keys_;                       // for final reads
  Ring<std::pair<std::uint64_t, std::uint32_t>> final_reads_;  // to begin: key and target
  std::uint32_t open_final_reads_ = 0;
  std::uint32_t final_target_ = 0;  // the next one that they ask

  std::vector<Session> sessions_;
  std::vector<std::uint32_t> idle_;
  std::uint32_t first_session_ = 0;  // number of sessions_[0]; grows at a crash to keep ids unique
  Ring<Due> timeouts_;
  Ring<Due> retries_;
  Time armed_ = Time::max();
  std::optional<Time> last_ok_;
  std::uint32_t preferred_ = 0;  // index of the target to try first
};

}  // namespace ballast
