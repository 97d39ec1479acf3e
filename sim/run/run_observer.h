// The world's only observer during a run. It passes each occurrence on to the checks, the fault
// injector, the metrics and the recorder.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <vector>

#include "sim/check/checks.h"
#include "sim/check/voters.h"
#include "sim/run/client_metrics.h"
#include "sim/run/decided_log.h"
#include "sim/run/deliveries.h"
#include "sim/run/leader_feed.h"
#include "sim/run/run.h"
#include "sim/run/settled_slots.h"

namespace ballast {

class OperationListener {
 public:
  // A client operation has begun or ended.
  virtual void on_operation(const HistoryLine& line) = 0;

 protected:
  ~OperationListener() = default;
};

class RunObserver final : public Observer {
 public:
  RunObserver(const Scenario& scenario, const RunOptions& options, FaultInjector& injector);
  RunObserver(const RunObserver&) = delete;

  OccurrenceMask wants() const override;
  bool wants_requests() const override { return history_.keeps(); }
  bool wants_states() const override { return recorder_ != nullptr && recorder_->wants_states(); }
  bool wants_next_state() const override { return recorder_->wants_next_state(); }
  void write_state(NodeId node, const Process& process, std::string& state) const override {
    recorder_->write_state(node, process, state);
  }
  void see(const Occurrence& seen, const World& world) override;
  // Whether the world must query wants() again. The observer needs messages only while followers
  // have yet to hear from a new leader, and while faults infer the leader from the traffic.
  bool wants_changed() const {
    return leaders().awaits_followers() != sees_messages_ ||
           injector_.occurrences() != for_injector_;
  }

  void listen(OperationListener& listener) { listeners_.push_back(&listener); }

  // Call this after each event and after faults have acted: only then can a node's state be
  // compared with its facts.
  bool has_violation(const World& world) {
    leader_feed_.update(world);
    if (last_speaker_) compare_accounts(world);
    return !checks_.violations().empty();
  }
  MetricValues measure(Time ended, EventId last) { return checks_.measure(ended, last); }
  std::vector<Sentence> findings(Time ended) const { return checks_.findings(ended); }
  // Finishes the safety checks and frees them: judging a long history needs as much memory again.
  void finish(Time at, EventId last, bool cut_short);
  // Copies the violations and the counts into the outcome.
  void report(RunOutcome& outcome) const;

  Checks& checks() { return checks_; }
  Violations& violations() { return checks_.violations(); }
  ClientMetrics& metrics() { return metrics_; }
  const HistoryRecorder& history() const { return history_; }
  HistoryRecorder& history() { return history_; }
  // The latest download of a snapshot by each node, from its first chunk to its last so far.
  struct Download {
    Time from;
    Time to;
    std::uint64_t bytes = 0;  // 0 once it is complete
  };
  const HashMap<NodeId, Download>& downloads() const { return downloads_; }
  bool has_downloaded_since(Time since) const { return last_chunk_ > since; }
  const std::vector<Downtime>& downtimes() const { return downtimes_; }  // if the history is kept
  RequestDeliveries& deliveries() { return deliveries_; }                // likewise
  DecidedLog& log() { return log_; }
  const LeaderTimeline& leaders() const { return injector_.leaders(); }
  // Returns a feed for a copy of that timeline. It must not outlive this object.
  LeaderFeed feed_for(LeaderTimeline& copy) const { return leader_feed_.redirected(copy); }
  // The index into Scenario::groups; that of the clients comes after those.
  std::size_t group_of(NodeId node) const { return group_of_[node.value]; }
  const std::vector<Voters>& voters() const { return voters_; }  // by group
  std::uint64_t elections() const { return leaders().elections(); }
  std::uint64_t decisions() const;
  std::uint64_t decisions(std::size_t group) const { return decided_[group]; }
  std::uint64_t stated(const FactSet& kinds) const { return checks_.stated(kinds); }
  // Counts the changes to links, to the set of running nodes, and to the voters.
  std::uint64_t changes() const { return changes_; }
  // Of the checks, the history and the log; see World::bytes_held().
  std::uint64_t bytes_held() const {
    return checks_.bytes_held() + history_.bytes_held() + deliveries_.bytes_held() +
           log_.bytes_held();
  }

 private:
  void hear(const Occurrence& seen, const World& world);
  void see_other(const Occurrence& seen, const World& world);
  void note_speaker(NodeId node, std::size_t group);
  void compare_accounts(const World& world);
  void compare_account(NodeId node, const World& world);
  void report_account(NodeId node, const World& world);
  void settle(const StatedFact& snapshot, std::size_t group);
  void record(const HistoryLine& line);
  void crashed(const Occurrence& seen);
  void read_log(const Occurrence& line);
  void report_logs(RunOutcome& outcome) const;

  Recorder* recorder_;
  bool has_random_faults_;
  FaultInjector& injector_;
  Checks checks_;
  // The nodes that have stated facts or booted since the last comparison: usually one or none.
  NodeId last_speaker_;
  std::vector<NodeId> earlier_speakers_;

  // From the logs of a run with real servers: the errors that clients got, and the host's warnings.
  std::map<std::string, std::uint64_t> error_answers_;
  std::set<std::string> warnings_;

  HistoryRecorder history_;
  std::vector<Downtime> downtimes_;
  HashMap<NodeId, std::size_t> open_downtimes_;
  HashMap<NodeId, Download> downloads_;
  std::optional<Time> last_chunk_;
  RequestDeliveries deliveries_;
  ClientMetrics metrics_;
  std::vector<OperationListener*> listeners_;

  std::vector<std::size_t> group_of_;     // by node
  std::size_t clients_;                   // the group of the clients
  std::size_t target_ = ~std::size_t{0};  // the group that clients call, if the history is kept
  DecidedLog log_;                        // of the target group

  std::vector<Voters> voters_;
  FactSet membership_facts_ = Voters::interests();
  bool watches_links_;
  std::uint64_t changes_ = 0;

  LeaderFeed leader_feed_;
  mutable bool sees_messages_ = false;       // as of the last wants()
  mutable OccurrenceMask for_injector_ = 0;  // likewise

  std::vector<SettledSlots> settled_;  // by group
  FactSet snapshot_facts_ = facts<SnapshotTaken, SnapshotInstalled, Checkpointed, Downloaded>();
  std::vector<std::uint64_t> decided_;  // the highest slot, by group
  // For an algorithm without slots: the commands that each node has executed in its present
  // incarnation.
  std::vector<std::uint64_t> executed_;
  std::uint64_t abandoned_ = 0;
  std::uint64_t routed_ = 0;
};

}  // namespace ballast
