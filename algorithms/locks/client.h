// An application server with the lock service's client library. It keeps one session with the cell,
// and serves these requests:
//
//   work              runs a job under the lock `key`: waits for the lock, writes to the resource
//                     with the lock's token, and unlocks. A reader's job shares the lock, and reads
//   acquire, release  hold a lock on behalf of the caller, like a Consul agent. A repeated acquire
//                     returns the same token for as long as the lock is held
//   read, write       access the file `key`, through the cache
//
// Section numbers refer to the Chubby paper.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/locks/facts.h"
#include "algorithms/locks/fenced_write.h"
#include "algorithms/locks/goals.h"
#include "sim/protocol/step.h"

namespace ballast::locks {

// `lease` also ends the grace period. `phase` and `hold_limit` have the key of a handle.
BALLAST_ENUM(ClientTimer, keep_alive, lease, phase, hold_limit);

// All times are on the monotonic clock.
//
// Invariants:
//   - The end of a session's lease never moves back.
//   - A handle has a cached value only while the session is safe.
//   - A handle's token comes from a reply to the current session.
//   - A handle that is not idle works for its oldest request, unless its open call is an unlock.
//   - A handle has at most max_queued requests, and no request twice.
//   - Between steps, a lock is stated as granted exactly if it has a token and the session is safe.
class LockClient : public WithMutants<LockClient> {
 public:
  static constexpr std::string_view name = "lock_client";
  static constexpr std::string_view summary =
      "Runs jobs under the distributed locks of a lock_service, and caches its files (Burrows "
      "2006).";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::work,
                                            Operation::acquire, Operation::release};
  static constexpr auto goals = client_goals;
  using Config = ClientConfig;
  using Message = locks::Message;
  using Timer = ClientTimer;
  enum Unhandled { on_connection_error };
  struct State {
    SessionId session;
    SessionState status = SessionState::expired;
    NodeId master;
    std::uint64_t locks_held = 0;
    BALLAST_DESCRIBE(State, session, status, master, locks_held);
  };

  explicit LockClient(const Config& config);
  LockClient(const LockClient&);
  LockClient& operator=(const LockClient&) = default;

  void on_start(Step<LockClient>& step);
  void on_message(NodeId from, const Message& message, Step<LockClient>& step);
  void on_timer(Timer timer, Step<LockClient>& step);
  void on_request(const Request& request, Step<LockClient>& step);
  void on_answer(NodeId from, const Answer& answer, Step<LockClient>& step);
  State state() const;

 protected:
  struct Session {
    SessionId id;
    std::uint32_t nonce = 0;
    SessionState state = SessionState::expired;  // also before the session is open
    Time lease_ends;
    Time grace_ends;
    NodeId master;
    Revision epoch = 0;
    std::uint64_t last_event = 0;
    std::uint64_t keep_alives = 0;  // sent
    std::uint64_t answered = 0;     // the number of the latest KeepAlive with an answer
  };

  //   calling    waits for the master's answer      computing  is within a step of a job
  //   queued     waits for the event on the lock    writing    waits for the resource's answer
  enum class Phase : std::uint8_t { idle, calling, queued, computing, writing };

  // The state of one key. Its requests are served one at a time, oldest first.
  struct Handle {
    KeyId key;
    std::vector<Request> requests;
    Phase phase = Phase::idle;
    Call call;
    std::optional<Result> cached;
    // The recipe: the numbers of the own child, and of the one before it.
    Revision child = 0;
    Revision watched = 0;
    Revision token = 0;   // 0 unless the session holds the lock
    bool stated = false;  // as LockGranted
    // The lock is held for a job or for the caller of an acquire.
    bool in_job = false;
    std::uint32_t steps_done = 0;  // of all jobs, because a reader's jobs may have the same token
    Access access;
    FencedWrite write;  // if the resource is a store
    std::optional<RequestId> owner;
    Time owner_heard;
    Time called_at;
    bool is_given_up = false;   // The request of the open call has failed; see renewal_timeout.
    bool is_confirmed = false;  // The master has confirmed the lock for the oldest request.
    // Whether nothing happens to this key until its next request.
    bool is_at_rest() const {
      return phase == Phase::idle && requests.empty() && token == 0 && !stated && !owner;
    }
    bool is_owner(const RequestId& id) const {
      return owner && owner->client == id.client && owner->session == id.session;
    }
  };

  // --- The session ---
  void open_session(Step<LockClient>& step);
  void send_keep_alive(bool to_all, Step<LockClient>& step);
  virtual void keep_alive_overdue(Step<LockClient>& step);
  void receive(NodeId from, const Reply& reply, Step<LockClient>& step);
  virtual Time end_of(const Lease& lease, Time now) const;
  void renew(const Lease& lease, Step<LockClient>& step);
  virtual void handle_event(const Event& event, Step<LockClient>& step);
  void check_lease(Step<LockClient>& step);
  void set_lease_timer(Step<LockClient>& step) const;
  void enter(SessionState state, Step<LockClient>& step);
  virtual void end_session(Step<LockClient>& step);
  virtual void forget_lock(Handle& handle);

  // --- Requests ---
  // Returns the handle of a key, and lets advance_all() look at it.
  Handle& change_handle(KeyId key);
  void advance_all(Step<LockClient>& step);
  void advance(Handle& handle, Step<LockClient>& step);
  virtual bool may_act(const Handle& handle) const;
  void serve(Handle& handle, Step<LockClient>& step);
  void finish(Handle& handle, Response response, Step<LockClient>& step);
  void call(Handle& handle, Method method, Step<LockClient>& step);
  void send_call(Handle& handle, Step<LockClient>& step);
  void take_result(const Reply& reply, Step<LockClient>& step);
  virtual bool is_mine(SessionId holder) const;
  bool is_late(const Handle& handle, Step<LockClient>& step) const;
  bool is_timed() const {
    return config_.service.renewal_timeout && !config_.service.sequential_nodes;
  }
  virtual bool may_cache(const Reply& reply) const;
  Response read(const Result& result, Caching source, Step<LockClient>& step);
  void continue_job(Handle& handle, Step<LockClient>& step);
  void use_lock(const Handle& handle, bool shared, Step<LockClient>& step);
  void phase_timed_out(Handle& handle, Step<LockClient>& step);
  void end_step(Handle& handle, bool accepted, Step<LockClient>& step);
  virtual std::optional<Command> update_for(const Access& access, std::int64_t found) const {
    return fenced_update(access, found);
  }

  // --- ZooKeeper's recipe (recipe.cc) ---
  void take_children(Handle& handle, const Result& result, Step<LockClient>& step);
  virtual void on_predecessor_gone(Handle& handle, Step<LockClient>& step);
  void take_lock(Handle& handle, Revision token, Step<LockClient>& step);

  Config config_;
  Session session_;
  FlatMap<KeyId, Handle> handles_;
  // A client may have used thousands of keys, so a step must not look at all of them.
  std::set<KeyId> active_keys_;  // These are not at rest.
  // advance() can do something only for these keys: the step has changed their handles or the
  // session, or they have an owner, whose hold limit depends on the time.
  std::set<KeyId> keys_to_advance_;
  std::uint64_t calls_ = 0;
};

}  // namespace ballast::locks
