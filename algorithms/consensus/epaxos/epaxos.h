// EPaxos: consensus without a leader. Every replica orders the commands of its clients by itself,
// after one round trip to the nearest others if nothing interferes. Sources:
//
//   SOSP  Moraru, Andersen and Kaminsky, "There Is More Consensus in Egalitarian Parliaments", SOSP
//         2013. Section numbers in this folder refer to it.
//   TR    The same, "A Proof of Correctness for Egalitarian Paxos", CMU-PDL-13-111, 2013.
//   S20   Sutra, "On the correctness of Egalitarian Paxos", Information Processing Letters 156,
//         2020 (arXiv 1906.10917).
//   RGS   Ryabinin, Gotsman and Sutra, "Making Democracy Work: Fixing and Simplifying Egalitarian
//         Paxos", 2025 (arXiv 2511.02743).
//
//   client      command leader                  others
//     |- Request ->|-- PreAccept(deps, seq) ---->|      4.3.1: each adds the conflicts it knows
//     |            |<- PreAcceptOk(deps, seq) ---|      a fast quorum adds none: committed
//     |            |-- Accept(deps, seq) ------->|      otherwise a majority must accept
//     |            |<- AcceptOk -----------------|      the union of the replies
//     |<- reply ---|-- Commit ------------------>|      the reply follows execution (4.3.2)
//
//   Ask                   requests a Commit that may have been lost
//   Nack                  4.7: refuses a message because the replica has joined a higher ballot
//   Prepare, PrepareOk    4.7: recover a stuck instance in a higher ballot
//   Validate, ValidateOk  RGS: find out whether the fast path may have been taken
//
// Corrections and additions to the sources:
//
//   S20   The specification and the authors' program keep one ballot for each instance. This code
//         keeps two: the highest ballot joined, and the ballot of the last vote.
//   RGS   The optimised recovery (TR, with TryPreAccept) can deadlock and misses cases. This code
//         uses the recovery of RGS, which asks a majority for conflicting commands and waits for
//         those that may have been committed instead. Where RGS commits a no-op, phase 1 runs
//         again as in SOSP, so that the client need not retry. Validation is skipped, as in SOSP,
//         if the command leader and the replicas that agreed with it are a majority.
//   4.2   Requests of one session interfere, whatever their keys: the client table, which keeps
//         retries from being executed again, is part of the state machine.
//
// Clients are answered after execution, so seq serves only to order the commands of a cycle.
//
// Not implemented: reconfiguration (4.7), read leases, log compaction.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/types.h"
#include "algorithms/consensus/replica.h"
#include "sim/base/hash_map.h"
#include "sim/base/random.h"
#include "sim/base/ring.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/step.h"

namespace ballast::epaxos {

// The size of a fast quorum among n replicas, of which f may fail.
//   optimized  n - e, where e = ceil((f + 1) / 2), or f if that is less: f + floor((f + 1) / 2) of
//              2f + 1 (SOSP 4.3.3; RGS)
//   simple     all but one: 2f of 2f + 1 (SOSP 4.3.1)
BALLAST_ENUM(FastQuorum, optimized, simple);

// The number e of replicas, out of n, that a fast quorum may lack.
constexpr std::size_t missing_from(FastQuorum kind, std::size_t n) {
  const std::size_t f = (n - 1) / 2;
  return std::min(f, kind == FastQuorum::simple ? 1 : (f + 2) / 2);
}

// Coverage goals: situations that a sweep should reach.
enum class Goal : std::uint8_t {
  fast_path,
  slow_path,
  fast_quorum_given_up,
  retry_answered_from_session,
  retry_left_to_others,
  cycle_executed,
  execution_waited,
  accepted_recovered,
  fast_path_recovered,
  validated,
  validation_waited,
  validation_refused,
  phase_1_again,
  no_op_accepted,
  proposed_again,
  ballot_overtaken,
  batch_received
};
inline constexpr std::array<GoalInfo, 17> goals{{
    {"fast_path", "A command was committed after one round trip (4.3.1)."},
    {"slow_path", "A command took the slow path, because a reply changed its attributes (4.3.1)."},
    {"fast_quorum_given_up", "A leader with a majority stopped waiting for a fast quorum."},
    {"retry_answered_from_session", "A repeated request was answered from the client table."},
    {"retry_left_to_others", "A repeated request was left to the replica that was asked before."},
    {"cycle_executed", "Commands that depend on each other were executed together (4.3.2)."},
    {"execution_waited", "A command waited for one that it depends on to be committed (4.3.2)."},
    {"accepted_recovered", "Recovery found an accepted command (4.7)."},
    {"fast_path_recovered", "Recovery kept a command that may have taken the fast path (4.7)."},
    {"validated", "Validation found no conflicting command (RGS)."},
    {"validation_waited", "Validation waited for a conflicting command to be committed (RGS)."},
    {"validation_refused", "Validation found a conflict that rules out the fast path (RGS)."},
    {"phase_1_again", "A command was pre-accepted again in a higher ballot (4.7)."},
    {"no_op_accepted", "Recovery found no command and filled the instance with a no-op (4.7)."},
    {"proposed_again", "A command whose instance became a no-op was put into another one."},
    {"ballot_overtaken", "A replica stopped leading an instance because of a higher ballot (4.7)."},
    {"batch_received", "Several commands shared a message."},
}};

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig, FlowControl {
  FastQuorum fast_quorum = FastQuorum::optimized;
  bool thrifty = false;
  Duration resend_interval{50'000'000};
  DurationRange recovery_timeout{{200'000'000}, {400'000'000}};
  MachineKind machine = MachineKind::register_;
  Bug bug = {};

  std::string problem() const override;

  Support support(Operation operation) const override { return support_by(machine, operation); }

  void notes(const Peers& peers, Notes notes) const override {
    note_slow_catch_up(max_repeated(*this, peers.value_size), "resend_interval", resend_interval,
                       peers, notes);
  }
  // Recovery of a stuck instance begins within two recovery timeouts.
  Traits traits() const override {
    return {.inactivity_timeout = recovery_timeout.max * 2,
            .removes_duplicates = true,
            .replicates_log = true};
  }

  bool can_reach(std::size_t goal) const override {
    return static_cast<Goal>(goal) != Goal::batch_received || (max_batch > 1 && max_in_flight == 1);
  }

  void adapt_defaults(const CpuCosts& cpu) override { adapt_flow(cpu); }
  void vary(Stream& random, Duration round_trip) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "epaxos";
  static constexpr auto fields =
      Fields{
          field("fast_quorum", &Config::fast_quorum,
                "How many replicas must pre-accept a command unchanged for the fast path.")
              .group_wide(),
          field(
              "thrifty", &Config::thrifty,
              "Whether a replica asks only the fast quorum that has answered last, and the others "
              "only when it repeats a message (6.2). Commits go to all."),
          field(
              "resend_interval", &Config::resend_interval,
              "The delay before an unanswered message is repeated; it doubles up to 16 times this "
              "value. A leader with a majority waits at most two intervals for a fast quorum.")
              .at_least(1'000'000),
          field(
              "recovery_timeout", &Config::recovery_timeout,
              "The period of the timer that recovers uncommitted instances (4.7), drawn from this "
              "range. An instance waits one or two periods, or up to nine while its owner still "
              "sends messages. The wait doubles with each ballot.")
              .at_least(1'000'000),
          field("machine", &Config::machine, "The state machine that the commands drive.")
              .group_wide(),
          field("bug", &Config::bug, "The mutant to run; none for the correct algorithm.")} +
      flow_fields();
};

BALLAST_ENUM(Timer, resend, recovery);

}  // namespace ballast::epaxos

namespace ballast {

class Epaxos : public WithMutants<Epaxos> {
 public:
  static constexpr std::string_view name = "epaxos";
  static constexpr std::string_view summary =
      "EPaxos: a replicated state machine without a leader (Moraru, Andersen and Kaminsky 2013), "
      "with two ballots for each instance (Sutra 2020) and the recovery of Ryabinin, Gotsman and "
      "Sutra (2025).";
  static constexpr std::array operations = machine_operations;
  static constexpr auto goals = epaxos::goals;
  using Config = epaxos::Config;
  using Message = epaxos::Message;
  using Record = epaxos::Record;
  using Timer = epaxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = epaxos::State;

  explicit Epaxos(const Config& config);

  void on_recover(const Record& record);
  virtual void on_start(Step<Epaxos>& step);
  void on_message(NodeId from, const Message& message, Step<Epaxos>& step);
  void on_timer(Timer timer, Step<Epaxos>& step);
  void on_request(const Request& request, Step<Epaxos>& step);
  bool is_overloaded(std::uint64_t queued) const;
  State state() const;

 protected:
  using Attributes = epaxos::Attributes;
  using Entry = epaxos::Entry;
  using Goal = epaxos::Goal;
  using Leading = epaxos::Leading;
  using Status = epaxos::Status;
  using Step_ = Step<Epaxos>;

  struct Cell {
    Entry entry;
    Ballot stated;      // the ballot of the last BallotJoined
    Ballot refused_by;  // the highest ballot seen in a Nack
    bool executed = false;
  };
  // For one key or one session, each member's latest instance: among the commands that change
  // state, and among all commands.
  struct Latest {
    Attributes changes;
    Attributes all;
  };

  static Ballot highest_ballot(const Cell& of) { return std::max(of.entry.ballot, of.refused_by); }
  // The instances of one member, as execution sees them.
  struct Row {
    // For each committed prefix, one number for each member: the prefixes that it is known to
    // reach through dependencies, itself included.
    std::vector<std::uint64_t> reached;
    std::uint64_t settled = 0;  // up to this prefix, `reached` is complete and all committed
    std::uint64_t needed = 0;   // the last instance on which a committed one depends
    std::map<std::uint64_t, std::vector<Instance>> waiting =
        {};  // by the prefix that has to settle
  };

  // The commit protocol (epaxos.cc).
  void receive(NodeId from, const epaxos::PreAccept& asked, Step_& step);
  void receive(NodeId from, const epaxos::PreAcceptOk& answer, Step_& step);
  void receive(NodeId from, const epaxos::Accept& asked, Step_& step);
  void receive(NodeId from, const epaxos::AcceptOk& answer, Step_& step);
  void receive(NodeId from, const epaxos::Commit& commit, Step_& step);
  void receive(NodeId from, const epaxos::Ask& asked, Step_& step);
  void receive(NodeId from, const epaxos::Nack& nack, Step_& step);
  virtual bool admit(const Request& request, Step_& step);
  bool is_under_way(const Request& request) const;
  void propose(const Request& request, Step_& step);
  virtual void persist_pre_accept(const Instance& instance, Step_& step);
  virtual std::size_t fast_quorum() const;
  virtual bool has_fast_quorum(const epaxos::PreAccepting& stage) const;
  virtual Attributes slow_path_attributes(const Instance& instance) const;
  void count_pre_accepts(const Instance& instance, Step_& step);
  void accept(const Instance& instance, const Ballot& ballot, const std::optional<Request>& request,
              const Attributes& attributes, const Attributes& initial, Step_& step);
  virtual bool join_to_accept(const epaxos::Accept& asked, Step_& step);
  virtual void vote(const Instance& instance, const Ballot& ballot,
                    const std::optional<Request>& request, const Attributes& attributes,
                    const Attributes& initial, Step_& step);
  virtual void add_acceptor(epaxos::Accepting& stage, NodeId acceptor);
  void count_accepts(const Instance& instance, Step_& step);
  virtual void commit(const Instance& instance, const Ballot& ballot,
                      const std::optional<Request>& request, const Attributes& attributes,
                      Step_& step);
  void mark_committed(const Instance& instance, const Ballot& ballot,
                      const std::optional<Request>& request, const Attributes& attributes);
  void act_on_commit(const Instance& instance, Step_& step);

  // Batches and thrifty sending (batches.cc).
  void receive(NodeId from, const epaxos::Batch& batch, Step_& step);
  void propose_waiting(Step_& step);
  void begin_batch();
  void end_batch(Step_& step);
  void note_quorum(const epaxos::PreAccepting& stage);
  // These send a message of the commit protocol, as a part of a batch if one is being made.
  template <class M>
  void send(NodeId to, M message, Step_& step) {
    if (outbox_.empty()) return step.send(to, std::move(message));
    outbox_[member(to)].emplace_back(std::move(message));
  }
  template <class M>
  void broadcast(M message, Step_& step) {
    if (outbox_.empty()) return step.broadcast(std::move(message));
    for (const NodeId other : members_) {
      if (other != self_) send(other, message, step);
    }
  }
  template <class M>
  void ask_quorum(M message, Step_& step) {
    if (quorum_.from.empty()) return broadcast(std::move(message), step);
    for (const NodeId other : quorum_.from) {
      if (other != self_) send(other, message, step);
    }
  }

  // Retransmission (resend.cc).
  void resend(Step_& step);
  void resend(const Instance& instance, Leading& leading, Step_& step);
  void ask_again(Step_& step);

  // Instances and ballots (epaxos.cc).
  Cell& cell(const Instance& instance);
  Leading* leading(const Instance& instance, const Ballot& ballot);
  void lead(const Instance& instance, Leading how);
  void stop_leading(const Instance& instance);
  bool join(const Instance& instance, const Ballot& ballot, Step_& step);
  virtual void abandon_lower_ballot(const Instance& instance, Step_& step);
  void write(const Instance& instance, Step_& step);
  void state_ballot(const Instance& instance, Step_& step);
  void send_commit(NodeId to, const Instance& instance, Step_& step);
  void refuse(NodeId to, const Instance& instance, Step_& step);
  std::size_t member(NodeId node) const { return position_of(node, members_); }
  bool is_dependency(const Instance& instance, const Attributes& of) const {
    return instance.number <= of.on(member(instance.replica));
  }

  // Interference (epaxos.cc).
  static bool reads(const Request& request) { return request.command.operation == Operation::read; }
  virtual bool interfere(const Request& a, const Request& b) const;
  virtual void index_command(const Instance& instance);
  virtual Attributes with_dependencies(const Instance& instance, const Request& request,
                                       const Attributes* initial) const;
  virtual const Latest* session_conflicts(const Request& request) const;

  // Recovery (recovery.cc).
  void receive(NodeId from, const epaxos::Prepare& asked, Step_& step);
  void receive(NodeId from, const epaxos::PrepareOk& answer, Step_& step);
  void receive(NodeId from, const epaxos::Validate& asked, Step_& step);
  void receive(NodeId from, const epaxos::ValidateOk& answer, Step_& step);
  void scan_for_stuck(Step_& step);
  virtual bool may_need_recovery(const Instance& instance) const;
  std::uint64_t scans_before_recovery(const Instance& instance) const;
  void recover(const Instance& instance, Step_& step);
  virtual void persist_promise(const Instance& instance, Step_& step);
  virtual Entry reported_entry(const Entry& entry) const;
  void choose(const Instance& instance, Step_& step);
  virtual bool supersedes(const Entry& a, const Entry& b) const;
  virtual void accept_again(const Instance& instance, const Entry& accepted, Step_& step);
  virtual void choose_unaccepted(const Instance& instance, const std::map<NodeId, Entry>& replies,
                                 Step_& step);
  void accept_no_op(const Instance& instance, Step_& step);
  virtual bool may_have_taken_fast_path(const Instance& instance,
                                        const std::map<NodeId, Entry>& replies,
                                        std::size_t support) const;
  virtual bool needs_validation(std::size_t support) const;
  void validate(const Instance& instance, const Entry& known, std::uint64_t support, Step_& step);
  void weigh_conflicts(const Instance& instance, Step_& step);
  void pre_accept_again(const Instance& instance, const Entry& known, Step_& step);
  std::vector<epaxos::Conflict> conflicts_of(const Instance& instance, const Request& request,
                                             const Attributes& attributes) const;

  // Execution (execution.cc).
  void execute_ready(std::vector<Instance> committed, Step_& step);
  void extend_committed(const Instance& instance);
  bool settle_next(std::size_t owner);
  virtual std::optional<std::size_t> find_blocker(const Attributes& attributes) const;
  epaxos::Deps closure_of(const Attributes& attributes) const;
  void execute_in_order(const std::vector<Instance>& ready, Step_& step);
  virtual void order_cycle(std::vector<Instance>& cycle) const;
  virtual void execute(const Instance& instance, Step_& step);

  Config config_;
  std::vector<NodeId> members_;
  NodeId self_;

  // The entry of each cell is durable.
  ByInstance<Cell> cells_;

  // Volatile.
  std::vector<std::uint64_t> highest_;    // by member: the last instance known to exist
  std::vector<std::uint64_t> committed_;  // by member: all up to this one are committed here
  std::vector<std::uint64_t> executed_;   // by member: all up to this one are executed here
  std::vector<bool> heard_;               // by member: heard from since the last scan
  HashMap<std::uint64_t, Latest> by_key_;
  HashMap<SessionKey, Latest> by_session_;
  std::map<Instance, Leading> leading_;
  std::uint64_t recovering_ = 0;                   // how many of leading_ are recoveries
  std::map<Instance, std::uint64_t> stuck_;        // scans that found an instance uncommitted
  std::vector<Row> rows_;                          // by member
  std::map<Instance, std::uint64_t> waited_for_;   // resend ticks spent on each blocker
  HashMap<SessionKey, std::uint64_t> asked_;       // the request that each client awaits here
  Ring<Request> waiting_;                          // for room in the pipeline
  InFlight<std::uint64_t> in_flight_;              // by the numbers of own instances
  epaxos::Answers quorum_;                         // thrifty: the replicas to ask; empty for all
  std::vector<std::vector<epaxos::Part>> outbox_;  // by member; empty unless a batch is being made
  StateMachine machine_;
  std::uint64_t committed_count_ = 0;
  std::uint64_t executed_count_ = 0;
  std::uint64_t committed_at_resend_ = 0;  // the own committed prefix at the last resend tick
};

}  // namespace ballast
