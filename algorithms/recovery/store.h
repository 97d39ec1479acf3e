// The store keeps the cluster's state, like the API server of Kubernetes with its etcd. The tasks'
// effects go here too, so the store is the resource that checks their fencing tokens.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/recovery/config.h"
#include "algorithms/recovery/messages.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/step.h"

namespace ballast::recovery {

// The part of a node's state that traces show.
struct KnownRevision {
  Revision revision = 0;
  BALLAST_DESCRIBE_AS("State", KnownRevision, revision);
};

BALLAST_ENUM(StoreTimer, order);

// Invariants:
//   - cluster_ is the result of the journaled changes, and its revision is their number.
//   - next_order_ is the number of the owner's changes among them. No message adds such a change.
//   - renewals_ has one entry for each machine. An entry never falls until the store restarts.
class Store : public WithMutants<Store> {
 public:
  static constexpr std::string_view name = "cluster_store";
  static constexpr std::string_view summary =
      "The desired and the observed state of a cluster; refuses stale writes and fenced attempts.";
  static constexpr bool uses_members = false;
  enum class Goal : std::uint8_t {
    cluster_managed,
    stale_write_refused,
    machine_evicted,
    evicted_machine_returned
  };
  static constexpr std::array goals = {
      GoalInfo{"cluster_managed",
               "A task was assigned to a worker, or the machines are another service.",
               "no task was assigned; it needs \"services\" with tasks, a controller, and time"},
      GoalInfo{"stale_write_refused", "A controller's write was decided on an old state."},
      GoalInfo{"machine_evicted", "A machine was evicted."},
      GoalInfo{"evicted_machine_returned", "An evicted machine became ready again."}};
  using Config = StoreConfig;
  using Message = recovery::Message;
  using Record = std::variant<Change>;
  using Timer = StoreTimer;
  enum Unhandled { on_request, on_write_error, on_connection_error };
  using State = KnownRevision;

  explicit Store(const Config& config) : config_(config) {}

  void on_recover(const Record& record);
  void on_start(Step<Store>& step);
  void on_message(NodeId from, const Message& message, Step<Store>& step);
  void on_timer(Timer timer, Step<Store>& step);
  State state() const { return {cluster_.revision}; }

 protected:
  // Mutants override this rule.
  virtual bool accepts(const Effect& effect, NodeId from, const Task& task) const;

 private:
  void on_write(const Write& write, Step<Store>& step);
  void on_renew(NodeId from, const Renew& renew, Step<Store>& step);
  void commit(const Change& change, Step<Store>& step);
  void announce(Step<Store>& step) const;
  Assignment assignment_of(NodeId node) const;
  void await_order(Step<Store>& step) const;

  Config config_;
  Cluster cluster_;                               // durable
  std::size_t next_order_ = 0;                    // durable
  std::set<std::pair<NodeId, TaskId>> assigned_;  // an index of cluster_
  std::vector<std::uint64_t> renewals_;
};

}  // namespace ballast::recovery
