// The monitors watch the replicas and choose the sequence of views, like Ceph's monitors or Kafka's
// controllers. A failover needs a majority of them to suspect the same replica, or a backup
// that has taken the primary's lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/common/health.h"
#include "algorithms/replication/log/replica.h"
#include "sim/protocol/algorithm.h"

namespace ballast::replication {

// A monitor's durable state: the latest view, and its Paxos vote on the next one.
struct MonitorState {
  View view;
  Ballot promised = {};
  Ballot accepted = {};
  std::vector<NodeId> members = {};
  BALLAST_DESCRIBE_AS("State", MonitorState, view, promised, accepted, members);
};

// Invariants:
//   - The epoch of state_.view never falls, and a view changes only together with its epoch.
//   - Within an epoch, `promised` and `accepted` never fall, and `accepted` is at most `promised`.
//   - Each change of state_ is durable before a vote that rests on it leaves.
//   - proposal_ is empty, or its epoch is the present one.
//   - supporters_ holds each monitor at most once, and each phase begins without supporters.
//   - ends_, wanted_, lock_holder_ and ineligible_ come only from heartbeats of the present epoch.
class Monitor : public WithMutants<Monitor> {
 public:
  static constexpr std::string_view name = "replica_monitor";
  static constexpr std::string_view summary =
      "Detects failed replicas, and chooses the primary and the in-sync set by majority.";
  using Config = MonitorConfig;
  using Message = LogMessage;
  using Record = std::variant<MonitorState>;
  using Timer = LogTimer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = MonitorState;

  explicit Monitor(const Config& config);

  void on_recover(const Record& record) { state_ = std::get<MonitorState>(record); }
  void on_start(Step<Monitor>& step);
  void on_message(NodeId from, const Message& message, Step<Monitor>& step);
  void on_timer(Timer timer, Step<Monitor>& step);
  void on_request(const Request& request, Step<Monitor>& step) {
    step.reply(request.id, {Outcome::failed, 0, {}});
  }
  State state() const { return state_; }

 protected:
  struct Change {
    std::vector<NodeId> members;
    NodeId suspect = {};
  };

  virtual std::optional<Change> needed_change() const;
  Change hand_over() const;
  std::optional<Change> remove_suspect() const;
  std::optional<Change> promote_most_recent() const;
  NodeId most_recent() const;

  void begin_phase(VotePhase phase, Step<Monitor>& step);
  void vote(NodeId from, const Vote& asked, Step<Monitor>& step);
  void count(NodeId from, const Vote& answer, Step<Monitor>& step);
  void learn(const View& view, Step<Monitor>& step);
  void state_view(const View& view, Step<Monitor>& step) const;

  ReplicaConfig cluster_;
  detection::Health detector_;
  MonitorState state_;
  LogIndex primary_end_;  // as the latest primary last reported it; a restart forgets it
  // The rest refers to the present epoch.
  FlatMap<NodeId, Position> ends_;
  std::vector<NodeId> wanted_;
  NodeId lock_holder_;
  NodeId ineligible_;
  Vote proposal_;
  std::vector<NodeId> supporters_;
  std::uint64_t backoff_ = 0;  // ticks for which a ballot under way is left undisturbed
};

}  // namespace ballast::replication
