// Viewstamped Replication is a replicated state machine without disks. It follows this paper:
//
//   VRR   Liskov and Cowling, "Viewstamped Replication Revisited", MIT-CSAIL-TR-2012-021, 2012.
//         Section numbers in this folder refer to it.
//
//   client      primary of view v      backups
//     |- Request ->|-- Prepare(v, op) ---->|      4.1: the primary orders requests
//     |            |<- PrepareOk(v, op) ---|      f answers commit the request
//     |<- reply ---|-- Commit(v, op) ----->|      the next Prepare may say so instead
//
// When the primary is silent, the next replica takes over, round robin (4.2). Each replica sends
// StartViewChange to all, and DoViewChange to the new primary once f others agree. The new primary
// sends StartView once it has f + 1 logs.
//
// After a crash, a replica sends Recovery, and f + 1 others restore its state with RecoveryResponse
// (4.3). A lagging replica sends GetState, and NewState brings the requests that it lacks (5.2).
//
// A crash erases a replica's state. At most f of 2f + 1 replicas may be down or recovering at once;
// otherwise the group stays safe but never makes progress again. The disk holds only the number of
// starts, which serves as the nonce.
//
// The code corrects the paper in three places:
//
//   4.3  A message may still be in flight after its sender has crashed and recovered. If a view
//        change counts that message, acknowledged requests are lost (Michael, Ports, Sharma and
//        Szekeres, "Recovering Shared Objects Without Stable Storage", DISC 2017, who show this for
//        VRR, Paxos Made Live and JPaxos). As they propose, DoViewChange and RecoveryResponse carry
//        a crash vector, and messages from an earlier incarnation are dropped.
//   5.2  In the paper, a replica that hears of a later view truncates its log to its commit-number
//        and asks for the new log. If the next view change comes first, the replica takes part
//        without requests that it had acknowledged (Vanlightly, "VR Revisited - State Transfer",
//        2022). Here the replica keeps its log and its view until the new log arrives.
//   4.2  A StartView may arrive twice. Only a replica that has not yet entered the view may adopt
//        its log; the paper does not say so.
//
// Witnesses (6.1), reads at backups (6.3) and reconfiguration (7) are not implemented.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/consensus/download.h"
#include "algorithms/consensus/replica.h"
#include "algorithms/consensus/viewstamped_replication/types.h"
#include "sim/base/random.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::viewstamped_replication {

// A coverage goal is a situation that a sweep should reach.
enum class Goal : std::uint8_t {
  retry_answered_from_session,
  batch_filled,
  view_change_given_up,
  log_taken_from_other,
  longer_log_passed_over,
  log_shortened,
  uncommitted_taken_over,
  late_start_view,
  recovered,
  recovery_asked_again,
  earlier_incarnation_dropped,
  gap_filled_by_transfer,
  later_view_by_transfer,
  transfer_overtaken,
  given_checkpoint
};
inline constexpr std::array<GoalInfo, 15> goals{{
    {"retry_answered_from_session", "A repeated request was answered from the client table (4.1)."},
    {"batch_filled", "Several requests were prepared in one batch (6.2)."},
    {"view_change_given_up", "A view change took too long, and the next one began (4.2)."},
    {"log_taken_from_other", "A new primary took the log of another replica (4.2)."},
    {"longer_log_passed_over",
     "A new primary preferred a shorter log of a later view to a longer one (4.2)."},
    {"log_shortened", "A replica removed requests that a view change had left out (4.2)."},
    {"uncommitted_taken_over",
     "A new primary's log held requests that it did not know to be committed (4.2)."},
    {"late_start_view", "A StartView reached a replica that had already entered that view."},
    {"recovered", "A replica recovered (4.3)."},
    {"recovery_asked_again",
     "A recovering replica asked again, because too few had answered (4.3)."},
    {"earlier_incarnation_dropped",
     "A message was not counted, because its sender had crashed since."},
    {"gap_filled_by_transfer", "A replica was sent requests of its view that it lacked (5.2)."},
    {"later_view_by_transfer", "A replica was sent the log of a later view (5.2)."},
    {"transfer_overtaken",
     "A view change came before the log that a replica had asked for (5.2, Vanlightly 2022)."},
    {"given_checkpoint", "A replica was sent a checkpoint instead of requests (5.1)."},
}};

using Bug = MutantOption<struct BugTag>;  // It names a class of mutants.cc.

struct Config : AlgorithmConfig, FlowControl, SnapshotData {
  DurationRange view_change_timeout{{150'000'000}, {300'000'000}};
  Duration commit_interval{50'000'000};
  std::uint64_t checkpoint_every = 1000;
  std::optional<Duration> lease;
  std::uint64_t drift_ppm = 1000;
  MachineKind machine = MachineKind::register_;
  Bug bug = {};

  std::string problem() const override;

  Support support(Operation operation) const override { return support_by(machine, operation); }

  // A backup that hears nothing for this long starts a view change.
  Traits traits() const override {
    return {.inactivity_timeout = view_change_timeout.max,
            .states_leader = true,
            .removes_duplicates = true,
            .replicates_log = true};
  }

  bool can_reach(std::size_t goal) const override {
    return static_cast<Goal>(goal) != Goal::batch_filled || (max_batch > 1 && max_in_flight == 1);
  }

  void adapt_defaults(const CpuCosts& cpu) override { adapt_flow(cpu); }
  void vary(Stream& random, Duration round_trip) override;
  void notes(const Peers& peers, Notes notes) const override {
    note_slow_catch_up(max_repeated(*this, peers.value_size), "view_change_timeout",
                       view_change_timeout.min, peers, notes);
  }
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"view_change_timeout", view_change_timeout.min}};
  }

  static constexpr std::string_view name = "viewstamped_replication";
  static constexpr auto fields =
      Fields{
          field(
              "view_change_timeout", &Config::view_change_timeout,
              "How long a backup waits for a message from the primary before it starts a view "
              "change, and how long a view change may take (4.2). Drawn from this range each time.")
              .at_least(1'000'000),
          field(
              "commit_interval", &Config::commit_interval,
              "How often the primary sends Commit (4.1), and how often replicas repeat unanswered "
              "messages.")
              .at_least(1'000'000),
          field("checkpoint_every", &Config::checkpoint_every,
                "The number of requests between checkpoints, which truncate the log (5.1).")
              .at_least(1),
          field(
              "lease", &Config::lease,
              "How long backups refuse view changes after a Commit, so that the primary can answer "
              "reads locally (6.3); null for no leases. Clocks must not jump, and their rates must "
              "differ by at most drift_ppm.")
              .group_wide()
              .at_least(1'000'000),
          field(
              "drift_ppm", &Config::drift_ppm,
              "The assumed bound on the difference between two clock rates, in parts per million.")
              .at_most(900'000)
              .only_if(&Config::lease, "lease is null, and only a lease relies on clocks"),
          field("machine", &Config::machine, "The state machine that the log drives.").group_wide(),
          field("bug", &Config::bug, "The mutant to run; none for the correct algorithm.")} +
      flow_fields() + snapshot_fields();
};

BALLAST_ENUM(Timer, view_change, commit, resend);

}  // namespace ballast::viewstamped_replication

namespace ballast {

class ViewstampedReplication : public WithMutants<ViewstampedReplication> {
 public:
  static constexpr std::string_view name = "viewstamped_replication";
  static constexpr std::string_view summary =
      "Viewstamped Replication Revisited: a replicated state machine without disks (Liskov and "
      "Cowling 2012), with its recovery and its state transfer as corrected since.";
  static constexpr std::array operations = machine_operations;
  static constexpr auto goals = viewstamped_replication::goals;
  using Config = viewstamped_replication::Config;
  using Message = viewstamped_replication::Message;
  using Record = viewstamped_replication::Record;
  using Timer = viewstamped_replication::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = viewstamped_replication::State;

  explicit ViewstampedReplication(const Config& config);

  void on_recover(const Record& record);
  void on_start(Step<ViewstampedReplication>& step);
  void on_message(NodeId from, const Message& message, Step<ViewstampedReplication>& step);
  void on_timer(Timer timer, Step<ViewstampedReplication>& step);
  virtual void on_request(const Request& request, Step<ViewstampedReplication>& step);
  bool is_overloaded(std::uint64_t queued) const;
  State state() const;
  ReportedState account() const {
    ReportedState held;
    held.term = view_;
    held.last_index = {log_.last().value};
    held.commit_index = {commit_.value};
    held.leads = std::holds_alternative<viewstamped_replication::Primary>(role_);
    return held;
  }
  // Returns false until recovery has restored the state that a crash erased (Process::remembers).
  bool remembers() const {
    return !std::holds_alternative<viewstamped_replication::Recovering>(role_);
  }

 protected:
  using Goal = viewstamped_replication::Goal;
  using Step_ = Step<ViewstampedReplication>;

  // Normal operation is in viewstamped_replication.cc.
  virtual void receive(NodeId from, const viewstamped_replication::Prepare& prepare, Step_& step);
  virtual void receive(NodeId from, const viewstamped_replication::PrepareOk& ok, Step_& step);
  virtual void receive(NodeId from, const viewstamped_replication::Commit& commit, Step_& step);
  void receive(NodeId from, const viewstamped_replication::LeaseGranted& lease, Step_& step);
  NodeId primary_of(Term view, const Step_& step) const;
  bool is_backup_in(Term view) const;
  void enter(Term view, Step_& step);
  void step_down(Step_& step);
  virtual bool follows(NodeId from, Term view, Step_& step);
  void log(Request request, Term view, Step_& step);
  void prepare_waiting(Step_& step);
  void prepare_again(Step_& step);
  virtual Slot prepared_by_quorum(const Step_& step) const;
  void advance_commit(Step_& step);
  void commit_up_to(Slot op, Step_& step);
  virtual void execute_up_to(Slot op, Step_& step);
  void execute(Slot op, Step_& step);
  void take_checkpoint(Step_& step);
  virtual bool holds_leases(const Step_& step) const;
  bool answers_read(const Request& request, const Step_& step) const;
  void await_primary(Step_& step) const;

  // View changes are in view_change.cc.
  void receive(NodeId from, const viewstamped_replication::StartViewChange& start, Step_& step);
  void receive(NodeId from, const viewstamped_replication::DoViewChange& change, Step_& step);
  void receive(NodeId from, const viewstamped_replication::StartView& start, Step_& step);
  bool joins_view_change(Term view, Step_& step);
  virtual void begin_view_change(Term view, Step_& step);
  void agree_to_view_change(NodeId from, Step_& step);
  void do_view_change(Step_& step);
  virtual std::size_t collect(NodeId from, const viewstamped_replication::DoViewChange& change,
                              Step_& step);
  virtual std::size_t view_change_quorum(const Step_& step) const;
  virtual bool is_better_log(const viewstamped_replication::DoViewChange& a,
                             const viewstamped_replication::DoViewChange& b) const;
  viewstamped_replication::DoViewChange best_log(Step_& step) const;
  virtual Slot new_commit_number() const;
  void start_view(Step_& step);
  virtual bool has_entered(Term view) const;

  // Recovery and state transfer are in recovery.cc.
  void receive(NodeId from, const viewstamped_replication::Recovery& recovery, Step_& step);
  void receive(NodeId from, const viewstamped_replication::RecoveryResponse& response, Step_& step);
  void receive(NodeId from, const viewstamped_replication::GetState& request, Step_& step);
  void receive(NodeId from, const viewstamped_replication::NewState& state, Step_& step);
  virtual void begin_recovery(Step_& step);
  virtual bool handles_while_recovering(const Message& message) const;
  void ask_to_recover(Step_& step);
  virtual bool is_current_nonce(std::uint64_t nonce) const;
  virtual std::size_t recovery_quorum(const Step_& step) const;
  virtual bool may_supply_log(NodeId replica, Term view, const Step_& step) const;
  const viewstamped_replication::Transfer* recovered_state(
      const viewstamped_replication::Recovering& recovering, Term view, Step_& step) const;
  virtual void ask_for_state(NodeId from, Term view, Step_& step);
  viewstamped_replication::Transfer full_state(const Step_& step) const;
  viewstamped_replication::Transfer transfer_of(viewstamped_replication::Log log,
                                                const Step_& step) const;
  std::uint64_t bytes_lacking(const viewstamped_replication::Transfer& state,
                              const Step_& step) const;
  void adopt(const viewstamped_replication::Transfer& state, Term view, Step_& step);
  void join(const viewstamped_replication::Transfer& state, Term view, Step_& step);
  void receive(NodeId from, const GetChunk& request, Step_& step);
  void receive(NodeId from, const SnapshotChunk& chunk, Step_& step);
  // Returns whether the replica needs no download for the state in this message; see download.h.
  template <class Offer>
  bool has_data(NodeId from, const Offer& offer, const viewstamped_replication::Transfer& state,
                Step_& step) {
    const viewstamped_replication::OpNumber end =
        state.omits_values ? state.log.last() : state.log.base;
    return download_.has_data(from, offer, end.value, bytes_lacking(state, step), config_, step);
  }
  virtual void restore(const StateMachine& checkpoint);
  void merge(const viewstamped_replication::Incarnations& incarnations);
  virtual bool is_from_earlier_incarnation(
      std::size_t sender, const viewstamped_replication::Incarnations& incarnations) const;
  template <class Reply>
  void drop_earlier_incarnations(std::map<NodeId, Reply>& replies, Step_& step) const;
  void ask_again(Step_& step);

  Config config_;

  // Only this field is durable.
  std::uint64_t incarnation_ = 0;  // Counts the starts of this replica.

  // A crash erases the other fields.
  viewstamped_replication::Role role_;
  Term view_;
  Term last_normal_;  // The status was last normal in this view.
  viewstamped_replication::Log log_;
  Slot commit_;  // The requests up to here are committed and executed.
  Download<Message> download_;
  StateMachine machine_;           // It has executed the log up to commit_.
  std::vector<Request> trailing_;  // These are the last requests up to log_.base.
  StateMachine checkpoint_;        // It has executed the log up to log_.base.
  viewstamped_replication::Incarnations incarnations_;
  Time leased_until_;  // The primary's lease ends then, by this replica's clock.
  // Holds the latest GetState until it is answered.
  std::optional<viewstamped_replication::GetState> pending_transfer_;
};

}  // namespace ballast
