// The directory owns the shard map, like the placement driver of TiKV or the master of HBase. It
// watches the servers, asks the planner where replicas belong, and changes the map step by step:
//
//   failover  a server that is down leaves its shards, unless no other replica is up
//   move       a server becomes a learner, gets a copy, and only then replaces a replica
//   split      two shards replace one, on the same servers
//
// Each step is one journal record and begins a new epoch of the shard. The directory keeps no
// procedures: after a crash it compares the map with a new plan and carries on. While the directory
// is down, the servers keep serving with the map that they have.
//
// With the option `lock` the directory has several nodes. The holder of the lock is active, and the
// others are standbys (journal.h). The servers report to all of them, as in HDFS.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/common/health.h"
#include "algorithms/placement/goals.h"
#include "algorithms/placement/journal.h"
#include "algorithms/placement/messages.h"
#include "algorithms/placement/planner.h"
#include "sim/protocol/step.h"

namespace ballast::placement {

struct DirectoryState {
  bool active = false;
  Epoch epoch;
  std::uint64_t shards = 0;
  std::uint32_t moves = 0;
  std::vector<NodeId> down;
  BALLAST_DESCRIBE_AS("State", DirectoryState, active, epoch, shards, moves, down);
};

BALLAST_ENUM(DirectoryTimer, check_servers);

// Invariants:
//   - Only the active node changes the members or the map. Each change is journaled in its step.
//   - On the active node, members_ and subscribers_ have one entry for each server, in their order.
//   - The map is empty, or its shards cover each token once and each shard has a replica.
//   - plan_ is empty, or has one entry for each shard of the map.
//   - A map leaves the node only while all edits of the journal are committed.
class Directory : public WithMutants<Directory> {
 public:
  static constexpr std::string_view name = "shard_directory";
  static constexpr std::string_view summary =
      "Sharding and replica placement: assigns shards to the nodes of shard_server, by consistent "
      "hashing, rendezvous, copysets or load.";
  static constexpr bool uses_members = false;
  static constexpr std::array operations = {Operation::administer};
  static constexpr auto goals = directory_goals;
  using Config = DirectoryConfig;
  using Message = placement::Message;
  using Record = std::variant<JournalCall>;
  using Timer = DirectoryTimer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = DirectoryState;

  explicit Directory(const Config& config);
  Directory(const Directory&);
  Directory& operator=(const Directory&) = default;

  void on_recover(const Record& record);
  void on_start(Step<Directory>& step);
  void on_message(NodeId from, const Message& message, Step<Directory>& step);
  void on_timer(Timer timer, Step<Directory>& step);
  void on_request(const Request& request, Step<Directory>& step);
  void on_answer(NodeId from, const Answer& answer, Step<Directory>& step);
  State state() const;

 protected:
  // Each mutant overrides one of these rules.
  virtual void mark(Member changed, Step<Directory>& step);
  virtual Plan make_plan(const std::vector<Shard>& shards) const;
  virtual bool fail_over(Shard& shard, Step<Directory>& step) const;
  virtual void start_moves(Step<Directory>& step);
  virtual void begin_move(Shard& shard, NodeId learner, const Replicas& wanted) const;
  virtual void split(const Shard& left, const Shard& right, Step<Directory>& step);
  virtual std::size_t nodes_to_fence() const { return majority(config_.nodes.size()); }

  void commit(std::vector<Shard> shards, Step<Directory>& step);
  std::size_t index_of(NodeId server) const { return server.value - config_.servers.front().value; }
  const Member& member(NodeId server) const { return members_.at(index_of(server)); }

  Config config_;
  std::uint64_t salt_ = 0;       // durable; seeds the planner, so that runs differ
  std::vector<Member> members_;  // durable
  ShardMap map_;                 // durable
  Plan plan_;                    // empty if it must be made anew

 private:
  // The directory's knowledge of a server's map.
  struct Subscriber {
    Epoch epoch;
    bool affected = false;  // one of its shards has changed since the last publication
  };

  void activate(Step<Directory>& step);
  void poll_lock(Step<Directory>& step);
  void on_heartbeat(NodeId from, const Heartbeat& heartbeat, Step<Directory>& step);
  void on_copy_done(const CopyDone& done, Step<Directory>& step);
  void on_load(const ShardLoad& load, Step<Directory>& step);
  void create_map(Step<Directory>& step);
  void reconcile(Step<Directory>& step);
  void follow_plan(Step<Directory>& step);
  Replicas promote_learner(const Shard& shard, const Replicas& wanted) const;
  std::uint32_t moves() const;
  void publish(Step<Directory>& step);
  void send_map(NodeId server, Step<Directory>& step);

  Journal journal_;
  detection::Health health_;
  RequestId lock_call_;
  std::vector<Subscriber> subscribers_;  // in the order of the members
  std::vector<RequestId> unanswered_;    // of operators, until their edits are committed
  Epoch planned_;                        // the map that follow_plan() has left
  Epoch published_;
  bool newly_settled_ = false;
};

}  // namespace ballast::placement
