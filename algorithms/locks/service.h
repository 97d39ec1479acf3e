// A node of a lock service's cell. Section numbers refer to Burrows, "The Chubby lock service for
// loosely-coupled distributed systems", OSDI 2006.
//
// The cell is a client of a consensus group, the store. Register n of the store holds word n of the
// cell's log, and is written once, by compare-and-set from 0. A node becomes the master by
// appending its name, and stays the master for as long as the next register is empty. So the store
// both elects and fences the master, without any clock.
//
// The master applies its decisions to a draft of the database at once. Its replies wait until the
// store has the changes behind them, and has confirmed that the node is still the master.
//
// service.cc has the log and the election; master.cc has sessions, locks and files.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/locks/facts.h"
#include "algorithms/locks/goals.h"
#include "sim/protocol/step.h"

namespace ballast::locks {

// A node keeps a copy of the log on its disk, so that it reads only the rest after a restart.
struct LogWord {
  Revision revision = 0;
  std::uint64_t word = 0;
  BALLAST_DESCRIBE(LogWord, revision, word);
};

// A standby sets `election`, and any node `store_retry`. The other timers are the master's, and the
// last four have the key of a session.
BALLAST_ENUM(ServiceTimer, election, store_retry, heartbeat, renewal, checkpoint, expiry,
             lock_delay);

// All times are on the monotonic clock. A lease or a lock-delay ends only when that clock says so,
// because a fault may fire a timer early.
//
// Invariants:
//   - database_ is the result of log_, and log_ only grows.
//   - An open request to the store names the register after log_.
//   - The master's draft is the result of log_ followed by the unwritten words. An open
//     compare-and-set of the master carries the first of these words.
//   - Between steps, the master has a Session for exactly the sessions that are alive in its draft.
//   - A master never moves the end of a session back.
//   - A reply leaves only after a later request to the store has found its register empty, and the
//     log has reached the reply's revision.
class Service : public WithMutants<Service> {
 public:
  static constexpr std::string_view name = "lock_service";
  static constexpr std::string_view summary =
      "A Chubby-like lock service on any consensus group: sessions, locks with fencing tokens, "
      "cached files (Burrows 2006).";
  static constexpr auto goals = service_goals;
  using Config = ServiceConfig;
  using Message = locks::Message;
  using Record = std::variant<LogWord>;
  using Timer = ServiceTimer;
  enum Unhandled { on_write_error, on_connection_error };
  struct State {
    bool master = false;
    Revision epoch = 0;
    Revision revision = 0;
    std::uint64_t sessions = 0;
    BALLAST_DESCRIBE(State, master, epoch, revision, sessions);
  };

  explicit Service(const Config& config);
  Service(const Service&);
  Service& operator=(const Service&) = default;

  void on_recover(const Record& record);
  void on_start(Step<Service>& step);
  void on_message(NodeId from, const Message& message, Step<Service>& step);
  void on_timer(Timer timer, Step<Service>& step);
  void on_request(const Request& request, Step<Service>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Service>& step);
  State state() const;

 protected:
  // The master's volatile state of a session.
  struct Session {
    Time expires;
    Revision checkpointed_in = 0;  // the change that has set its last checkpoint
    Revision renewed_in = 0;       // the change that has cleared it
    KeepAlive latest;
    Time received;  // of `latest`
    Lease lease;    // answers `latest`, unless that is being held back
    std::uint64_t last_event = 0;
    std::vector<Event> events;                        // not yet acknowledged
    FlatMap<std::uint64_t, std::uint64_t> last_call;  // by key
  };
  struct HeldReply {
    NodeId to;
    Reply reply;
    Revision revision = 0;       // the log must be this long
    std::uint64_t sequence = 0;  // this request to the store must have succeeded
  };
  // A change of a file that waits for caches to be invalidated.
  struct PendingWrite {
    Change change;
    Call call;  // without a session if the master itself deletes the file
  };
  struct Master {
    Database draft;
    std::vector<std::uint64_t> unwritten;  // the words by which the draft is ahead of the log
    std::vector<HeldReply> outbox;
    std::map<SessionId, Session> sessions;
    FlatMap<KeyId, std::vector<SessionId>> watchers;  // the sessions that may cache each file
    std::map<Revision, std::vector<SessionId>> child_watchers;
    std::vector<PendingWrite> writes;
    FlatMap<SessionId, std::optional<Time>> blocked_until;  // lock-delays
    Revision announced = 0;                                 // to the standbys
    bool heartbeat_due = true;
  };

  // --- The log and the election (service.cc) ---
  void receive(NodeId from, const Heartbeat& heartbeat, Step<Service>& step);
  Heartbeat words_after(Revision revision) const;
  void wait_for_master(Step<Service>& step);
  void ask_store(std::uint64_t word, Step<Service>& step);
  void send_to_store(Step<Service>& step);
  std::optional<Change> append(std::uint64_t word, Step<Service>& step);
  std::optional<Change> learn(std::uint64_t word, Step<Service>& step);
  virtual void reached_end_of_log(Step<Service>& step);
  virtual void step_down(Step<Service>& step);
  void still_master(Step<Service>& step);
  virtual void record(const Change& change);
  virtual void send_when_confirmed(NodeId to, Reply reply, Revision revision, Step<Service>& step);
  void flush(Step<Service>& step);

  // --- Sessions (master.cc) ---
  virtual void take_over(Step<Service>& step);
  void receive(NodeId from, const KeepAlive& keep_alive, Step<Service>& step);
  SessionId open_session(NodeId client, std::uint32_t nonce, Step<Service>& step);
  void renew_if_due(SessionId id, Session& session, Step<Service>& step);
  void expire_at(SessionId id, Time end, Step<Service>& step);
  void on_session_timer(Timer timer, SessionId id, Step<Service>& step);
  void end_session(ChangeKind how, SessionId id, Step<Service>& step);
  void checkpoint_after(SessionId id, Duration wait, Step<Service>& step) const;
  void checkpoint(SessionId id, Session& session, Step<Service>& step);
  virtual void clear_checkpoint(SessionId id, Session& session);
  bool fails_health_check(NodeId client, Step<Service>& step) const;
  void check_health(Step<Service>& step);
  void clean_up(Step<Service>& step);
  void raise(SessionId id, EventKind kind, KeyId key, Step<Service>& step);
  void reply(SessionId id, const Result& result, Step<Service>& step);
  bool awaits(EventKind kind, KeyId key) const;
  virtual bool must_acknowledge(SessionId id, const Event& event) const;

  // --- Calls, locks and files (master.cc) ---
  void receive(const Call& call, Step<Service>& step);
  virtual bool is_stale(const Call& call, std::uint64_t last_call) const;
  void answer(const Call& call, bool cacheable, Step<Service>& step);
  void lock(const Call& call);
  virtual bool admits(const Database::Lock& state, bool shared) const;
  virtual void unlock(KeyId key, SessionId session);
  void pass_on(KeyId key, Step<Service>& step);
  virtual bool may_wait(SessionId waiter) const;
  virtual bool lock_delay_is_over(SessionId holder, Step<Service>& step);
  void read(const Call& call, Step<Service>& step);
  void begin_write(const PendingWrite& write, Step<Service>& step);
  void finish_writes(Step<Service>& step);
  virtual bool is_orphan(const Database::File& file) const;
  void delete_orphans(Step<Service>& step);

  // --- Sequential nodes (recipe.cc) ---
  void serve_recipe(const Call& call, Step<Service>& step);
  void delete_children(KeyId key, SessionId owner, Step<Service>& step);

  Config config_;
  std::vector<std::uint64_t> log_;
  Database database_;  // the result of log_
  std::optional<Master> master_;

  Revision watched_epoch_ = 0;  // of the master that a standby waits for

  // The latest request to the store. At most one is open.
  Request request_;
  bool asking_ = false;
  bool redirected_ = false;
  std::size_t store_index_ = 0;
};

}  // namespace ballast::locks
