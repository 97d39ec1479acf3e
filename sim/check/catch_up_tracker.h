// Measures catch_up_time: how long the replicas of a log lack committed entries.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "sim/check/unordered_log.h"
#include "sim/protocol/fact.h"

namespace ballast {

// Follows one group. A replica has an entry once it has stored it, committed it or executed it.
// An acknowledged write counts as committed, until a leader is elected that lacks it.
//
// A replica's *lag* is the age of the oldest committed entry that it lacks. Under load some entry
// is always on its way, so a replica has caught up when its lag is at most a round trip. Take one
// that returns after 25 s, over a busy link. When it has those 25 s of writes, it may lack the 14 s
// of writes that have come meanwhile, and has not caught up.
class CatchUpTracker {
 public:
  // Describes a running member that lacks a committed entry.
  struct Lag {
    NodeId node;
    Time since;
    std::uint64_t snapshots = 0;  // It has installed so many since then.
    bool is_recovering = false;   // It needs a snapshot, or entries from before it started.
  };

  // REQUIRES that the nodes have consecutive numbers.
  CatchUpTracker(const std::vector<NodeId>& nodes, Duration round_trip);

  // Returns the facts that hear() always needs. It needs Decided only while wants_decisions().
  static FactSet interests();
  bool wants_decisions() const { return source_ <= Source::slots; }
  void hear(NodeId node, const Fact& fact, Time now);
  void set_running(NodeId node, bool is_running, Time now);
  // Call this when a node starts without its log, because it has no disk or an empty one.
  void forget_log(NodeId node);
  // Leaves out the waits that begin after this time.
  void ignore_after(Time end) { end_ = end; }

  // Whether the group has shown no committed entry so far.
  bool is_empty() const { return commits_.empty(); }
  // Includes the waits that are under way. Returns nothing if the group has shown no log.
  std::optional<Duration> longest(Time now) const;
  // Whether longest() rests on a node that has never stated Decided for a slot, although it may
  // have the entry: it may have installed a snapshot without saying so, or not state that fact at
  // all.
  bool is_in_doubt(Time now) const;
  std::vector<Lag> lags() const;
  // Whether the group has committed entries, and the node has caught up with them.
  bool has_caught_up(NodeId node, Time now) const;
  // Estimates the memory that grows with the run; see World::bytes_held().
  std::uint64_t bytes_held() const;

 private:
  // The facts that tell which entries a replica has. Of those that the group states, the last in
  // this list count.
  //   slots     Decided
  //   commands  a fact with FactOptions::executed, as in EPaxos
  //   indexes   Committed, Executed or WriteAcknowledged, together with Appended
  enum class Source : std::uint8_t { none, slots, commands, indexes };
  // A log whose last entry is at least a committed one in this order holds it (Raft 5.4.1).
  using Position = std::pair<Term, std::uint64_t>;
  struct Commit {
    Position position;
    Time at;
  };
  struct Replica {
    NodeId node;
    Position stored = {};
    std::uint64_t applied = 0;         // With an unordered log, this is the length of its prefix.
    std::uint64_t stated_members = 0;  // This has a bit for each node, or none for all of them.
    bool is_running = false;
    bool is_member = true;
    bool has_moved = false;  // It has stated a position since it booted.
    bool is_downloading = false;
    Time started_at = {};  // It has been a running member since then.
    // These describe a wait that snapshots and old entries have not ended.
    bool still_lags = false;
    std::uint64_t snapshots = 0;
    Time waits_since = {};
    Time installed_at = {};

    bool has(const Commit& commit) const {
      return applied >= commit.position.second || stored >= commit.position;
    }
  };

  Replica& replica_of(NodeId node) { return replicas_[index_of(node)]; }
  std::size_t index_of(NodeId node) const { return node.value - replicas_.front().node.value; }
  bool is_unordered() const { return source_ == Source::slots || source_ == Source::commands; }
  // A group that decides a single slot, as Paxos does, has no log.
  bool has_log() const { return source_ > Source::slots || unordered_.size() > 1; }
  bool may_have_skipped(NodeId node) const;
  void switch_to(Source source);
  void hear_other(Replica& replica, const Fact& fact, Time now);
  void learn(Replica& replica, Source source, std::uint64_t key, Time now);
  void acknowledge(const WriteAcknowledged& write, Time now);
  void drop_lost_writes(const Replica& leader, Time now);
  void add_commit(Position position, Time now);
  void interrupt_wait(const Replica& replica, Time now);
  void store(Replica& replica, Position stored, Time now);
  bool is_behind(const Replica& replica) const;
  std::vector<Commit>::const_iterator first_missing(const Replica& replica) const;
  bool lags_beyond_round_trip(const Replica& replica, Time now) const;
  Time behind_since(const Replica& replica) const;
  void record_wait(const Replica& replica, Time now);
  void move(Replica& replica, Position stored, std::uint64_t applied, Time now);
  void apply(Replica& replica, std::uint64_t index, Time now);
  void install(Replica& replica, Position stored, std::uint64_t index, Time now);
  void update_members(const Replica& source, Time now);
  void forget_old_commits();

  Duration round_trip_;
  Source source_ = Source::none;
  UnorderedLog unordered_;
  std::vector<Replica> replicas_;
  std::vector<Commit> commits_;         // Both the positions and the times ascend.
  bool has_forgotten_commits_ = false;  // They came before the first of commits_.
  std::uint64_t commit_index_ = 0;      // Later entries are only acknowledged, and may be lost.
  Term leader_term_;                    // This is the highest term that has had a leader.
  std::size_t next_cleanup_size_ = 0;
  NodeId committer_;  // It was the first to state the latest commit, and so knows the members.
  std::uint64_t members_ = 0;
  Duration longest_;
  Duration longest_in_doubt_;  // See is_in_doubt().
  Time end_ = Time::max();
};

}  // namespace ballast
