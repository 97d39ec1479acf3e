// Multi-Paxos: a replicated state machine with one instance of Paxos per slot of a log. Sources:
//
//   Lamport 2001  "Paxos Made Simple", ACM SIGACT News 32(4), section 3: one leader runs phase 1
//                 for all slots at once, fills gaps with no-ops, and then needs phase 2 only
//   PMMC          van Renesse and Altinbuken, "Paxos Made Moderately Complex", ACM Computing
//                 Surveys 47(3), 2015: the window, leases, garbage collection; invariants A1 to
//                 A5, R1 to R5
//   PML           Chandra, Griesemer and Redstone, "Paxos Made Live", PODC 2007: checkpoints,
//                 catch-up, leases of a master
//
//   leader                     acceptors, which are replicas as well
//     |--- 1a Prepare(b, e) -------->|      once for a leader, for all slots after e
//     |<-- 1b Promise(b, votes) -----|
//     |--- 2a Accept(b, s, v) ------>|      for each slot s
//     |<-- 2b Accepted(b, s) --------|
//     |--- Decision(b, s) ---------->|      unless the leader is busy
//
// Accept and Heartbeat say how far the leader has executed. Under load, slots share an AcceptBatch.
// The leader repeats an Accept if an acceptor answers a later Probe without having voted.
//
// Every member is an acceptor, a replica and, if elected, the leader. A replica executes decisions
// in slot order. A lagging replica sends CatchUp and receives Decisions, or a Checkpoint if the
// decisions have been discarded. Member i of n uses the rounds that equal i modulo n (PML 3.1).
//
// Promises, votes and checkpoints are durable; each checkpoint replaces the journal before it.
// Decisions are not durable: a leader can recover them from the votes.
//
// The set of voters is part of the replicated state (Lamport 2001, section 3; PMMC 2.1). A change
// in slot s takes effect in slot s + window, and no leader proposes there before it has executed s.
// So any configuration may follow any other, without joint consensus. A leader that executes a
// change repeats phase 1 with quorums of all configurations in its window, and then proposes no-ops
// until the change takes effect. Non-voting members receive all messages, learn decisions and may
// even lead, but their promises and votes do not count.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/consensus/multi_paxos/config.h"
#include "algorithms/consensus/multi_paxos/goals.h"
#include "algorithms/consensus/multi_paxos/types.h"
#include "sim/protocol/step.h"

namespace ballast::multi_paxos {

BALLAST_ENUM(Timer, election, heartbeat);

class MultiPaxos : public WithMutants<MultiPaxos> {
 public:
  static constexpr std::string_view name = "multi_paxos";
  static constexpr std::string_view summary =
      "Multi-Paxos: a replicated state machine under a stable leader (Lamport 2001, section 3; van "
      "Renesse and Altinbuken 2015; Chandra, Griesemer and Redstone 2007).";
  static constexpr std::array operations = {
      Operation::read,    Operation::write,     Operation::cas,     Operation::delete_,
      Operation::add,     Operation::enqueue,   Operation::dequeue, Operation::acquire,
      Operation::release, Operation::administer};
  static constexpr auto goals = multi_paxos::goals;
  using Config = multi_paxos::Config;
  using Message = multi_paxos::Message;
  using Record = multi_paxos::Record;
  using Timer = multi_paxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = multi_paxos::State;

  explicit MultiPaxos(const Config& config);

  void on_recover(const Record& record);
  void on_start(Step<MultiPaxos>& step);
  void on_message(NodeId from, const Message& message, Step<MultiPaxos>& step);
  void on_timer(Timer timer, Step<MultiPaxos>& step);
  void on_request(const Request& request, Step<MultiPaxos>& step);
  bool is_overloaded(std::uint64_t queued) const;
  State state() const;
  ReportedState account() const;

 protected:
  // Each virtual function is one rule of the papers.

  // Phase 1 (leader.cc)
  void reset_election_timer(Step<MultiPaxos>& step) const;
  void become_follower(Step<MultiPaxos>& step);
  void become_candidate(Step<MultiPaxos>& step);
  virtual Ballot ballot_above(std::uint64_t round, const Step<MultiPaxos>& step) const;
  void receive(NodeId from, const Promise& promise, Step<MultiPaxos>& step);
  bool has_values(NodeId from, const Promise& promise, Step<MultiPaxos>& step);
  virtual bool has_promised(NodeId acceptor, const Candidate& candidate) const;
  virtual bool supersedes(const Vote& reported, const Vote& kept) const;
  virtual bool is_elected(const Candidate& candidate, const Step<MultiPaxos>& step) const;
  void become_leader(Candidate won, Step<MultiPaxos>& step);

  // Phase 2 (leader.cc)
  void propose_waiting(Step<MultiPaxos>& step);
  std::vector<Vote> next_batch(Leader& leader, Step<MultiPaxos>& step) const;
  virtual std::optional<SlotValue> recover_slot(const Leader& leader, Slot slot,
                                                Step<MultiPaxos>& step) const;
  virtual std::optional<SlotValue> fill_gap(Step<MultiPaxos>& step) const;
  void propose(const std::vector<Vote>& proposals, Step<MultiPaxos>& step);
  void ask(NodeId acceptor, const std::vector<Vote>& proposals, Step<MultiPaxos>& step) const;
  void receive(NodeId from, const AcceptedBatch& batch, Step<MultiPaxos>& step);
  void receive(NodeId from, const Accepted& accepted, Step<MultiPaxos>& step);
  virtual void count_vote(Slot slot, Leader::Asked& asked, NodeId from, Step<MultiPaxos>& step);
  void decide(Slot slot, SlotValue value, Step<MultiPaxos>& step);
  void receive(NodeId from, const Refused& refused, Step<MultiPaxos>& step);
  void probe(Step<MultiPaxos>& step) const;
  void receive(NodeId from, const ProbeReply& reply, Step<MultiPaxos>& step) const;

  // Heartbeats and leases (leader.cc)
  void send_heartbeats(Step<MultiPaxos>& step);
  void receive(NodeId from, const HeartbeatReply& reply, Step<MultiPaxos>& step);
  virtual bool holds_lease(const Leader& leader, Step<MultiPaxos>& step) const;
  bool may_read_locally(const Request& request, const Leader& leader, Step<MultiPaxos>& step) const;

  // Acceptor (acceptor.cc)
  bool lease_excludes(NodeId candidate, Time now) const;
  void receive(NodeId from, const Prepare& prepare, Step<MultiPaxos>& step);
  virtual Promise answer_to(const Prepare& prepare) const;
  void promise(Ballot ballot, Step<MultiPaxos>& step);
  void receive(NodeId from, const Accept& asked, Step<MultiPaxos>& step);
  void receive(NodeId from, const AcceptBatch& batch, Step<MultiPaxos>& step);
  bool accept(NodeId leader, const Vote& proposal, Step<MultiPaxos>& step);
  virtual bool may_accept(const Vote& proposal) const;
  void vote(const Vote& proposal, Step<MultiPaxos>& step);
  const Vote* vote_in(Slot slot) const;
  void receive(NodeId from, const Heartbeat& heartbeat, Step<MultiPaxos>& step);
  static void receive(NodeId from, const Probe& asked, Step<MultiPaxos>& step);
  void follow(NodeId leader, Ballot ballot, Step<MultiPaxos>& step);

  // Replica (replica.cc)
  void receive(NodeId from, const Decision& decision, Step<MultiPaxos>& step);
  virtual void learn_votes(Ballot ballot, Slot executed, Step<MultiPaxos>& step);
  void learn(Slot slot, const SlotValue& value, Step<MultiPaxos>& step);
  bool is_decided(Slot slot) const;
  virtual void execute_when_ready(Slot slot, const SlotValue& value, Step<MultiPaxos>& step);
  void execute_in_order(Step<MultiPaxos>& step);
  virtual void execute(Slot slot, const SlotValue& value, Step<MultiPaxos>& step);
  void take_checkpoint(bool installed, Step<MultiPaxos>& step);
  void receive(NodeId from, const CatchUp& request, Step<MultiPaxos>& step);
  void ask_to_catch_up(NodeId peer, Step<MultiPaxos>& step);
  virtual Decisions decisions_after(Slot executed, std::uint64_t most) const;
  void receive(NodeId from, const Decisions& decisions, Step<MultiPaxos>& step);
  void receive(NodeId from, const Checkpoint& checkpoint, Step<MultiPaxos>& step);
  void receive(NodeId from, const GetChunk& request, Step<MultiPaxos>& step);
  void receive(NodeId from, const SnapshotChunk& chunk, Step<MultiPaxos>& step);
  virtual void install(const Checkpoint& checkpoint, Step<MultiPaxos>& step);

  // Membership (membership.cc)
  void start_configurations(Step<MultiPaxos>& step);
  void drop_old_configurations();
  void install_configurations(std::vector<Configuration> known, Step<MultiPaxos>& step);
  std::string_view why_invalid(const Command& command, std::span<const NodeId> members) const;
  std::uint64_t voters_after(const Command& command, std::span<const NodeId> members) const;
  void change_configuration(Slot slot, const Request& request, Step<MultiPaxos>& step);
  virtual Slot takes_effect_at(Slot slot) const;
  virtual void prepare_for_change(const Leader& leader, Step<MultiPaxos>& step);
  Slot last_change() const {
    return configurations_.empty() ? Slot{} : configurations_.back().from;
  }
  virtual bool is_quorum_of(const Configuration& configuration, const std::vector<NodeId>& nodes,
                            const Step<MultiPaxos>& step) const;
  bool is_quorum_at(Slot slot, const std::vector<NodeId>& nodes,
                    const Step<MultiPaxos>& step) const;
  bool is_quorum_ahead(Phase phase, const std::vector<NodeId>& nodes,
                       const Step<MultiPaxos>& step) const;

  // Stable storage (multi_paxos.cc)
  virtual void persist_promise(Step<MultiPaxos>& step) const;
  virtual void persist_vote(const Vote& cast, Step<MultiPaxos>& step) const;
  virtual void persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const;

  Config config_;

  // Durable: every change of the promise, a vote or the checkpoint writes a record.
  Ballot promised_;
  std::map<Slot, SlotState> slots_;  // after checkpoint_
  Slot checkpoint_;

  // Volatile.
  Slot executed_;
  // learn_votes() has seen the votes in this ballot up to this slot. Behind a gap it would
  // otherwise read the same votes for every message.
  Ballot scanned_ballot_;
  Slot scanned_;
  // The voters of the slots after executed_, in slot order; empty if all members vote. The voters
  // beyond executed_ + window are not known yet.
  std::vector<Configuration> configurations_;
  std::vector<SlotValue> trailing_;  // These are the last decisions up to checkpoint_.
  Download<Message> download_;
  // This describes the latest CatchUp. Its times are on the monotonic clock.
  struct {
    std::optional<Slot> executed;
    Time first_asked_at;
    Time last_asked_at;
    Duration answer_time;
  } catch_up_;
  StateMachine machine_;            // the effect of all slots up to executed_
  std::uint64_t preempted_by_ = 0;  // the highest round that a refusal has named
  NodeId leader_;                   // the last leader heard from; 0 if none is known
  Time leased_until_;               // the end of that leader's lease, by this node's clock
  std::variant<Follower, Candidate, Leader> role_;
};

}  // namespace ballast::multi_paxos

namespace ballast {
using multi_paxos::MultiPaxos;
}
