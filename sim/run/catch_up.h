// Measures catch_up_time: how long the replicas of a log lack committed entries.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "sim/protocol/fact.h"

namespace ballast {

// Follows one group. A replica has an entry once it has stored it, committed it or executed it.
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
  explicit CatchUpTracker(const std::vector<NodeId>& nodes);

  static FactSet interests();
  void hear(NodeId node, const Fact& fact, Time now);
  void set_running(NodeId node, bool is_running, Time now);
  // Call this when a node starts without its log, because it has no disk or an empty one.
  void forget_log(NodeId node);
  // Leaves out the waits that begin after this time.
  void ignore_after(Time end) { end_ = end; }

  // Includes the waits that are under way. Returns nothing if the group has committed nothing.
  std::optional<Duration> longest(Time now) const;
  std::vector<Lag> lags() const;
  // Whether the group has committed entries, and the node is not recovering; see Lag.
  bool has_recovered(NodeId node) const;

 private:
  // A log whose last entry is at least a committed one in this order holds it (Raft 5.4.1).
  using Position = std::pair<Term, std::uint64_t>;
  struct Commit {
    Position position;
    Time at;
  };
  struct Replica {
    NodeId node;
    Position stored = {};
    std::uint64_t applied = 0;
    std::uint64_t stated_members = 0;  // This has a bit for each node, or none for all of them.
    bool is_running = false;
    bool is_member = true;
    bool has_moved = false;  // It has stated a position since it booted.
    bool is_downloading = false;
    Time started_at = {};  // It has been a running member since then.
    // These describe a wait that snapshots have not ended.
    std::uint64_t snapshots = 0;
    Time waits_since = {};
    Time installed_at = {};

    bool has(const Commit& commit) const {
      return applied >= commit.position.second || stored >= commit.position;
    }
  };

  Replica& replica_of(NodeId node) { return replicas_[node.value - replicas_.front().node.value]; }
  bool is_behind(const Replica& replica) const;
  Time behind_since(const Replica& replica) const;
  void record_wait(const Replica& replica, Time now);
  void move(Replica& replica, Position stored, std::uint64_t applied, Time now);
  void apply(Replica& replica, std::uint64_t index, Time now);
  void install(Replica& replica, Position stored, std::uint64_t index, Time now);
  void update_members(const Replica& source, Time now);
  void forget_old_commits();

  std::vector<Replica> replicas_;
  std::vector<Commit> commits_;  // Both the positions and the times ascend.
  std::size_t next_cleanup_size_ = 0;
  NodeId committer_;  // It was the first to state the latest commit, and so knows the members.
  std::uint64_t members_ = 0;
  Duration longest_;
  Time end_ = Time::max();
};

}  // namespace ballast
