// The world's only observer during a run. It passes each occurrence on to the checks, the fault
// injector, the metrics and the listeners.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "sim/check/checks.h"
#include "sim/check/settled_slots.h"
#include "sim/check/voters.h"
#include "sim/fault/workload_driver.h"
#include "sim/run/leader_feed.h"
#include "sim/run/metrics/client_metrics.h"
#include "sim/run/run.h"

namespace ballast {

class RunObserver final : public Observer {
 public:
  RunObserver(const Scenario& scenario, const RunDemands& demands, const RunOptions& options,
              FaultInjector& injector, WorkloadDriver* driver);
  // Makes the observer of a copy of the run; see Simulation.
  RunObserver(const RunObserver& original, FaultInjector& injector, WorkloadDriver* driver);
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

  // Call listen() before the world boots. The listener must outlive this object, or stop first.
  void listen(RunListener& listener);
  // The recorder gets all else by itself, and may choose its facts only when the run begins.
  void listen_to_facts(RunListener& listener);
  void stop_listening(const RunListener* listener);

  // Updates who leads, and verifies that the nodes' state matches what they have reported. Call
  // this after each event and after faults have acted.
  void after_step(const World& world) {
    update_leaders(world);
    if (last_changed_node_) verify_changed_nodes(world);
  }
  void update_leaders(const World& world) {
    if (leader_feed_.update(world)) injector_.see_new_roles(world);
  }
  // Finishes the safety checks and frees them: judging a long history needs as much memory again.
  void finish(Time at, EventId last, bool cut_short);
  // Reports the violations, and how much each check of facts has judged.
  Report report() const;
  OperationCounts operation_counts() const;

  Checks& checks() { return checks_; }
  const Checks& checks() const { return checks_; }
  Violations& violations() { return checks_.violations(); }
  const Violations& violations() const { return checks_.violations(); }
  FaultsSoFar faults_so_far() const { return {injector_.history(), checks_.faults().periods()}; }
  const ClientMetrics& metrics() const { return metrics_; }
  ClientMetrics& metrics() { return metrics_; }
  const HistoryRecorder& history() const { return history_; }
  HistoryRecorder& history() { return history_; }
  // Whether a node has got a chunk of a snapshot after that time.
  bool has_downloaded_since(Time since) const { return last_chunk_at_ > since; }
  const LeaderTimeline& leaders() const { return injector_.leaders(); }
  // Returns an index into Scenario::groups, or the number of those groups for a client.
  std::size_t group_of(NodeId node) const { return group_of_[node.value]; }
  // Returns the voters of each group, indexed as by group_of().
  const std::vector<Voters>& voters() const { return voters_; }
  std::uint64_t elections() const { return leaders().elections(); }
  // These count the decided slots or executed commands, of all groups or of one.
  std::uint64_t decisions() const;
  std::uint64_t decisions(std::size_t group) const { return highest_slot_by_group_[group]; }
  // Counts the facts of these kinds that nodes have reported so far.
  std::uint64_t stated(const FactSet& kinds) const { return checks_.stated(kinds); }
  // Counts the changes to links, to the set of running nodes, and to the voters.
  std::uint64_t connectivity_changes() const { return connectivity_changes_; }
  // Estimates the memory of the checks and the history; see World::bytes_held().
  std::uint64_t bytes_held() const;

 private:
  // Returns the facts that the observer reads itself, besides passing them on.
  FactSet own_facts() const;
  void pass_on(OccurrenceKind what, const Occurrence& seen, const World& world);
  void hear(const Occurrence& seen, const World& world);
  void hear_own_fact(const StatedFact& heard, std::size_t group, const World& world);
  void see_arrival(const Occurrence& seen, const World& world);
  void see_sending(const Occurrence& seen, const World& world);
  void see_non_fact(const Occurrence& seen, const World& world);
  void queue_for_verification(NodeId node, std::size_t group);
  void verify_changed_nodes(const World& world);
  void verify_node_state(NodeId node, const World& world);
  void handle_state_mismatch(NodeId node, const World& world);
  void hear_snapshot_fact(const StatedFact& snapshot, std::size_t group);
  void see_new_voters();
  void record(const HistoryLine& line);
  void crashed(const Occurrence& seen);

  const Scenario& scenario_;
  Recorder* recorder_ = nullptr;
  bool judges_objectives_ = false;
  FaultInjector& injector_;
  WorkloadDriver* driver_;  // This may be null.
  Checks checks_;
  // These nodes have booted or reported something since their state was last compared with their
  // reports. There is usually at most one, so the latest is kept outside the vector.
  NodeId last_changed_node_;
  std::vector<NodeId> earlier_changed_nodes_;

  HistoryRecorder history_;
  ClientMetrics metrics_;
  std::vector<RunListener*> all_listeners_;
  // These list them for each kind of occurrence, and for each kind of fact.
  std::array<std::vector<RunListener*>, 8 * sizeof(OccurrenceMask)> listeners_;
  std::vector<std::vector<RunListener*>> fact_listeners_{fact_kinds().size()};
  std::vector<RunListener*> line_listeners_;
  mutable OccurrenceMask recorded_occurrences_ = 0;

  std::vector<std::size_t> group_of_;  // The index is the node's number.
  std::size_t client_group_ = scenario_.groups.size();

  std::vector<Voters> voters_;
  FactSet membership_facts_ = Voters::interests();
  bool watches_links_ = false;
  bool names_receivers_ = false;  // The table of failures needs to know who has got a request.
  bool follows_proxies_ = false;  // It also needs to know to whom a request was passed on.
  std::uint64_t connectivity_changes_ = 0;

  LeaderFeed leader_feed_{scenario_, group_of_, voters_, injector_.leaders()};
  // wants() stores its variable inputs here, so that has_subscription_changed() can compare them.
  mutable bool wants_messages_ = false;
  mutable OccurrenceMask injector_occurrences_ = 0;

  std::optional<Time> last_chunk_at_;
  std::vector<SettledSlots> settled_by_group_;
  FactSet snapshot_facts_ = facts<SnapshotTaken, SnapshotInstalled, Checkpointed, Downloaded>();
  FactSet own_facts_ = own_facts();
  std::vector<std::uint64_t> highest_slot_by_group_;
  // For an algorithm without slots: the commands that each node has executed in its present
  // incarnation.
  std::vector<std::uint64_t> executed_by_node_;
  std::uint64_t abandoned_requests_ = 0;
};

}  // namespace ballast
