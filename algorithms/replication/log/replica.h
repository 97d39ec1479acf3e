// An epoch-fenced log. Primary-backup, chain replication and in-sync replicas differ only in the
// source from which a replica copies the log, and in the replica that commits.
//
//   primary-backup, ISR:  backup <-- primary --> backup     the primary commits
//   chain, CRAQ:          head --> middle --> tail          the tail commits
//
// Five rules keep committed entries without any clock:
//
//   1. A replica heeds only messages of its own epoch, which is durable (KIP-320).
//   2. A follower gets entries only after it has cut its log to a prefix of its source's (KIP-101).
//   3. A primary opens its epoch with an empty entry. Older entries commit only with that one.
//   4. Commits wait for a joining replica before the monitors are asked to add it (KIP-497).
//   5. A replica that may have lost unflushed entries first leaves the in-sync set (KIP-966).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/common/machine.h"
#include "algorithms/replication/log/config.h"
#include "algorithms/replication/log/messages.h"
#include "sim/protocol/step.h"

namespace ballast::replication {

struct Truncation {
  LogIndex last_kept;
  BALLAST_DESCRIBE(Truncation, last_kept);
};

// A primary whose lock has lapsed shows itself as a backup.
BALLAST_ENUM(ReplicaRole, backup, primary);
struct ReplicaState {
  View view;
  Position end;
  LogIndex commit;
  ReplicaRole role = ReplicaRole::backup;
  BALLAST_DESCRIBE_AS("State", ReplicaState, role, view, end, commit);
};

BALLAST_ENUM(LogTimer, tick);

// Invariants:
//   - The epoch of view_ never falls, and view_ is durable before a message of its epoch leaves.
//   - flushed_, commit_, stated_ and recovered_ are at most last().
//   - Without a flush_interval, flushed_ equals last() after each step.
//   - commit_ and stated_ rise only to an entry of the present epoch. Only truncate() lowers them.
//   - machine_ has applied exactly the entries up to commit_.
//   - Unless the replica has resigned, followers_ holds exactly the replicas whose source it is.
//   - Within an epoch, a follower's `stored` never falls, and `matched` and `awaited` stay set.
//   - An ineligible replica has resigned. A resigned replica appends and commits nothing.
class Replica : public WithMutants<Replica> {
 public:
  static constexpr std::string_view name = "replica";
  static constexpr std::string_view summary =
      "Primary-replica replication of a log: primary-backup, chain replication with CRAQ, or "
      "Kafka's in-sync replicas. Needs replica_monitor for failover.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas,
                                            Operation::administer};
  static constexpr auto goals = replica_goals;
  using Config = ReplicaConfig;
  using Message = LogMessage;
  using Record = std::variant<View, Entry, Truncation>;
  using Timer = LogTimer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = ReplicaState;

  explicit Replica(const Config& config);
  Replica(const Replica&);
  Replica& operator=(const Replica&) = default;

  void on_recover(const Record& record);
  void on_start(Step<Replica>& step);
  void on_message(NodeId from, const Message& message, Step<Replica>& step);
  void on_timer(Timer timer, Step<Replica>& step);
  void on_request(const Request& request, Step<Replica>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Replica>& step);
  bool is_overloaded(std::uint64_t queued) const;
  State state() const {
    const bool leads = view_.primary() == self_ && !resigned_ && !has_lapsed_;
    return {view_, end(), commit_, leads ? ReplicaRole::primary : ReplicaRole::backup};
  }

 protected:
  // A replica that copies the log from this one in the present epoch.
  struct Follower {
    NodeId node;
    bool awaited = false;  // is in sync or joining; stays set for the rest of the epoch
    bool matched = false;  // its log is known to be a prefix of ours
    LogIndex stored = {};
    LogIndex sent = {};
    LogIndex target = {};  // our last index when it last caught up
    Duration lag = {};     // the time since then
    InFlight<LogIndex> in_flight = {};
    LogIndex repeated = {};  // the end of the last batch that filled a gap
    LogIndex watched = {};   // `stored` at the last heartbeat
  };

  // views.cc: roles and their changes.
  virtual bool is_news(const View& view) const { return view.epoch > view_.epoch; }
  virtual bool may_have_lost_entries() const { return config_.flush_interval.has_value(); }
  virtual void enter(const View& view, Step<Replica>& step);
  void assume_role();
  NodeId committer() const;
  NodeId source_of(NodeId node) const;
  void watch_followers(Step<Replica>& step);
  virtual std::vector<NodeId> wanted_members() const;
  void send_heartbeat(Step<Replica>& step);
  virtual Position reported_end() const { return end(); }
  void poll_lock(Step<Replica>& step);
  void leave_lock(Step<Replica>& step);
  NodeId lock_client() const;
  virtual bool holds_lock(Time now) const { return now < lock_lapses_; }
  void move_primary(const Request& request, Step<Replica>& step);

  // replica.cc: copying and committing.
  virtual bool is_current(Epoch epoch) const { return epoch == view_.epoch; }
  virtual bool holds(Position position) const { return position_at(position.index) == position; }
  virtual bool delays_commit(const Follower& follower) const { return follower.awaited; }
  virtual void fetch(Step<Replica>& step);
  void receive(NodeId from, const Fetch& fetched, Step<Replica>& step);
  void receive(NodeId from, const Diverged& diverged, Step<Replica>& step);
  void receive(NodeId from, const Append& batch, Step<Replica>& step);
  void take(const Append& batch, Step<Replica>& step);
  void propose(const Request& request, Step<Replica>& step);
  void extend_log(const Entry& entry);
  void append(const Entry& entry, Step<Replica>& step);
  void flush(Step<Replica>& step);
  void truncate(LogIndex last_kept, Step<Replica>& step);
  void serve_early_fetches(Step<Replica>& step);
  void advance(Step<Replica>& step);
  void ship(Follower& follower, Step<Replica>& step);
  void fill_gap(Follower& follower, LogIndex gap_end, Step<Replica>& step) const;
  Append batch_of(LogIndex after, LogIndex until) const;
  LogIndex committable() const;
  void commit(LogIndex index, Step<Replica>& step);
  LogIndex survives_failover() const;
  void state_committed(LogIndex index, Step<Replica>& step);

  // clients.cc: requests and answers.
  virtual void serve(const Request& request, Step<Replica>& step);
  bool refuses(const Request& request, Time now) const;
  bool answers_before_commit(const Request& request) const;
  void acknowledge(LogIndex index, Response response, Step<Replica>& step) const;
  virtual bool is_dirty(std::uint64_t key) const;
  void receive(NodeId from, const Forward& forward, Step<Replica>& step);
  void receive(NodeId from, const VersionQuery& query, Step<Replica>& step);
  void answer_read(const Request& read, const StateMachine& machine, LogIndex applied,
                   Step<Replica>& step) const;
  // Applying an entry again changes nothing, and repeats its answer.
  void apply(LogIndex index, bool answers, Step<Replica>& step);

  LogIndex last() const { return {log_.size()}; }
  Position end() const { return position_at(last()); }
  // The empty position if the log has no such entry.
  Position position_at(LogIndex index) const {
    return index && index <= last() ? Position{log_[index.value - 1].epoch, index} : Position{};
  }
  // The last entry of this epoch or an earlier one.
  Position end_of(Epoch epoch) const;
  bool in_this_epoch(LogIndex index) const { return position_at(index).epoch == view_.epoch; }

  Config config_;
  NodeId self_;
  // Durable.
  View view_;
  std::vector<Entry> log_;
  LogIndex flushed_;  // the entries after this one are only in memory
  // Volatile.
  LogIndex commit_;     // Kafka's high watermark; the machine has applied the log up to here
  LogIndex stated_;     // as Committed; lossy options acknowledge more than that
  LogIndex recovered_;  // the entries up to here are from an earlier incarnation
  StateMachine machine_;
  std::vector<Follower> followers_;
  FlatMap<SessionKey, LogIndex> proposed_;  // the latest entry of each session
  FlatMap<NodeId, Fetch> early_fetches_;    // arrived before our log reached their epoch
  std::vector<Append> early_batches_;       // of this epoch; they have overtaken an earlier one
  std::uint64_t forwarded_ = 0;  // an estimate of the requests that the primary has from here
  LogIndex commit_at_tick_;
  Duration since_flush_;
  bool resigned_ = false;    // has restarted, and does nothing until a new epoch begins
  bool ineligible_ = false;  // stays resigned until a view leaves it out (rule 5)
  bool fell_back_ = false;   // semi-synchronous, but not waiting for backups
  RequestId lock_call_;
  Duration lock_pause_;  // the time for which this backup still leaves the lock to a new primary
  bool has_lock_ = false;
  bool has_lapsed_ = false;         // at the last tick; a lock that was never held has not
  std::optional<Time> lock_asked_;  // when lock_call_ was first sent, on the monotonic clock
  Time lock_lapses_;                // at the earliest
  NodeId successor_;                // that an operator has asked for in this epoch
};

}  // namespace ballast::replication
