// The world's only observer during a run. It passes each occurrence on to the checks, the fault
// injector, the metrics and the recorder.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <vector>

#include "sim/base/note.h"
#include "sim/check/checks.h"
#include "sim/check/voters.h"
#include "sim/fault/workload_driver.h"
#include "sim/run/leader_feed.h"
#include "sim/run/metrics/catch_up_tracker.h"
#include "sim/run/metrics/client_metrics.h"
#include "sim/run/metrics/slow_request_meter.h"
#include "sim/run/metrics/tier_meter.h"
#include "sim/run/run.h"
#include "sim/run/safety/decided_log.h"
#include "sim/run/safety/deliveries.h"
#include "sim/run/safety/settled_slots.h"

namespace ballast {

class OperationListener {
 public:
  // A client operation has begun or ended.
  virtual void on_operation(const HistoryLine& line) = 0;

 protected:
  ~OperationListener() = default;
};

class EventListener {
 public:
  // A node has stated a fact or a user event.
  virtual void on_event(const StatedFact& heard) = 0;
  virtual void on_crash(NodeId /*node*/) {}

 protected:
  ~EventListener() = default;
};

// What a run keeps of the clients' operations, if some check or metric needs them all.
struct KeptHistory {
  HistoryRecorder& operations;
  RequestDeliveries& deliveries;
  DecidedLog& decided_log;
};

class RunObserver final : public Observer {
 public:
  RunObserver(const Scenario& scenario, const RunDemands& demands, const RunOptions& options,
              FaultInjector& injector);
  // Makes the observer of a copy of the run; see Simulation.
  RunObserver(const RunObserver& original, FaultInjector& injector);
  RunObserver(const RunObserver&) = delete;

  OccurrenceMask wants() const override;
  bool wants_requests() const override { return history_.keeps_operations(); }
  bool wants_states() const override { return recorder_ != nullptr && recorder_->wants_states(); }
  bool wants_next_state() const override { return recorder_->wants_next_state(); }
  void write_state(NodeId node, const Process& process, std::string& state) const override {
    recorder_->write_state(node, process, state);
  }
  void see(const Occurrence& seen, const World& world) override;
  // Whether the world must query wants() again. The observer needs messages only while followers
  // have yet to hear from a new leader, and while faults infer the leader from the traffic.
  bool has_subscription_changed() const {
    return leaders().has_unaware_followers() != wants_messages_ ||
           injector_.occurrences() != injector_occurrences_;
  }

  void listen(OperationListener& listener) { listeners_.push_back(&listener); }
  void listen(EventListener& listener) { event_listeners_.push_back(&listener); }
  void inform(WorkloadDriver* driver) { driver_ = driver; }

  // Updates who leads, and verifies that the nodes' state matches what they have reported. Call
  // this after each event and after faults have acted.
  void after_step(const World& world) {
    update_leaders(world);
    if (last_changed_node_) verify_changed_nodes(world);
  }
  void update_leaders(const World& world) {
    if (leader_feed_.update(world)) injector_.see_new_roles(world);
  }
  MetricValues measure(Time ended, EventId last) { return checks_.measure(ended, last); }
  // Finishes the safety checks and frees them: judging a long history needs as much memory again.
  void finish(Time at, EventId last, bool cut_short);
  // Reports the violations, and how much each check of facts has judged.
  Report report() const;
  OperationCounts operation_counts() const;
  ServerActivity activity() const;
  const std::set<Note>& host_warnings() const { return host_warnings_; }

  // The runner drops these two meters at the end of the duration.
  std::optional<TierMeter>& tier_meter() { return tier_meter_; }
  std::optional<SlowRequestMeter>& slow_request_meter() { return slow_request_meter_; }
  Checks& checks() { return checks_; }
  const Checks& checks() const { return checks_; }
  Violations& violations() { return checks_.violations(); }
  const Violations& violations() const { return checks_.violations(); }
  const ClientMetrics& metrics() const { return metrics_; }
  ClientMetrics& metrics() { return metrics_; }
  const HistoryRecorder& history() const { return history_; }
  KeptHistory kept_history() { return {history_, deliveries_, decided_log_}; }
  // The latest download of a snapshot by each node, from its first chunk to its last so far.
  struct Download {
    Time from;
    Time to;
    std::uint64_t bytes = 0;  // Counts the bytes so far, and returns to 0 with the last chunk.
  };
  const HashMap<NodeId, Download>& downloads() const { return downloads_; }
  bool has_downloaded_since(Time since) const { return last_chunk_at_ > since; }
  // Downtimes, deliveries and the log are recorded only if the history is kept.
  const std::vector<Downtime>& downtimes() const { return downtimes_; }
  const RequestDeliveries& deliveries() const { return deliveries_; }
  const DecidedLog& decided_log() const { return decided_log_; }
  const LeaderTimeline& leaders() const { return injector_.leaders(); }
  // Returns an index into Scenario::groups, or the number of those groups for a client.
  std::size_t group_of(NodeId node) const { return group_of_[node.value]; }
  // Returns the voters of each group, indexed as by group_of().
  const std::vector<Voters>& voters() const { return voters_; }
  // Returns the voters of a group as they were at an earlier time. A run without a recorder keeps
  // only the present ones.
  const Voters& voters_at(std::size_t group, Time at) const;
  // Returns a tracker for each group, indexed likewise.
  const std::vector<CatchUpTracker>& catch_ups() const { return catch_ups_; }
  // Leaves the waits for entries that begin after this time out of catch_ups().
  void ignore_catch_ups_after(Time end);
  // Whether the node has caught up with its group's log; see CatchUpTracker.
  bool has_caught_up(NodeId node, Time now) const;
  std::uint64_t elections() const { return leaders().elections(); }
  // These count the decided slots or executed commands, of all groups or of one.
  std::uint64_t decisions() const;
  std::uint64_t decisions(std::size_t group) const { return highest_slot_by_group_[group]; }
  // Counts the facts of these kinds that nodes have reported so far.
  std::uint64_t stated(const FactSet& kinds) const { return checks_.stated(kinds); }
  // Counts the changes to links, to the set of running nodes, and to the voters.
  std::uint64_t connectivity_changes() const { return connectivity_changes_; }
  // Estimates the memory of the checks, the history and the logs; see World::bytes_held().
  std::uint64_t bytes_held() const;

 private:
  void hear(const Occurrence& seen, const World& world);
  void see_non_fact(const Occurrence& seen, const World& world);
  void queue_for_verification(NodeId node, std::size_t group);
  void verify_changed_nodes(const World& world);
  void verify_node_state(NodeId node, const World& world);
  void handle_state_mismatch(NodeId node, const World& world);
  void hear_snapshot_fact(const StatedFact& snapshot, std::size_t group);
  void see_new_voters(std::size_t group, Time at);
  void record(const HistoryLine& line);
  void crashed(const Occurrence& seen);
  void record_log_line(const Occurrence& line);

  const Scenario& scenario_;
  Recorder* recorder_ = nullptr;
  std::optional<TierMeter> tier_meter_;
  std::optional<SlowRequestMeter> slow_request_meter_;
  bool judges_objectives_ = false;
  FaultInjector& injector_;
  Checks checks_;
  // These nodes have booted or reported something since their state was last compared with their
  // reports. There is usually at most one, so the latest is kept outside the vector.
  NodeId last_changed_node_;
  std::vector<NodeId> earlier_changed_nodes_;

  // From the logs of a run with real servers: the errors that clients got, and the host's warnings.
  std::map<std::string, std::uint64_t> client_error_counts_;
  std::set<Note> host_warnings_;

  HistoryRecorder history_;
  std::vector<Downtime> downtimes_;
  HashMap<NodeId, std::size_t> open_downtimes_;  // Maps a crashed node to its index in downtimes_.
  HashMap<NodeId, Download> downloads_;
  std::optional<Time> last_chunk_at_;
  RequestDeliveries deliveries_;
  ClientMetrics metrics_;
  std::vector<OperationListener*> listeners_;
  std::vector<EventListener*> event_listeners_;
  WorkloadDriver* driver_ = nullptr;

  std::vector<std::size_t> group_of_;  // The index is the node's number.
  std::size_t client_group_;
  // The group that the clients call, and its log. Both are set only if the history is kept.
  std::size_t target_group_ = ~std::size_t{0};
  DecidedLog decided_log_;

  std::vector<Voters> voters_;
  // For each group, this holds the voters from each time on. It is empty without a recorder.
  std::vector<std::map<Time, Voters>> earlier_voters_;
  FactSet membership_facts_ = Voters::interests();
  bool watches_links_ = false;
  bool names_receivers_ = false;  // The table of failures needs to know who has got a request.
  std::uint64_t connectivity_changes_ = 0;

  LeaderFeed leader_feed_;
  // wants() stores its variable inputs here, so that has_subscription_changed() can compare them.
  mutable bool wants_messages_ = false;
  mutable OccurrenceMask injector_occurrences_ = 0;

  std::vector<CatchUpTracker> catch_ups_;
  FactSet catch_up_facts_ = CatchUpTracker::interests();

  std::vector<SettledSlots> settled_by_group_;
  FactSet snapshot_facts_ = facts<SnapshotTaken, SnapshotInstalled, Checkpointed, Downloaded>();
  std::vector<std::uint64_t> highest_slot_by_group_;
  // For an algorithm without slots: the commands that each node has executed in its present
  // incarnation.
  std::vector<std::uint64_t> executed_by_node_;
  std::uint64_t abandoned_requests_ = 0;
  std::uint64_t routed_requests_ = 0;
};

}  // namespace ballast
