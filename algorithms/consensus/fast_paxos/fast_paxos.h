// Fast Paxos: Leslie Lamport, "Fast Paxos", Distributed Computing 19(2), 2006 (MSR-TR-2005-112).
// Sections, figures and quotations refer to that paper.
//
// All members agree on one value that a client proposed, as in paxos.h; but in a fast round
// proposals go straight to the acceptors, and a value is learnt two message delays after it was
// proposed instead of three:
//
//   coordinator                 acceptors                     learners
//      |--- 1a Prepare(i) --------->|                             |
//      |<-- 1b Promise(i, vote) ----|                             |   ahead of time
//      |--- 2a AcceptAny(i) ------->|                             |
//   proposer                        |                             |
//      |--- Propose(v) ------------>|--- 2b Accepted(i, v) ------>|   two delays
//
// Several proposals at a time may reach the acceptors in different orders, and then none is chosen:
// a collision. There are three ways to recover (section 3.2), each an option:
//   coordinated    2b of round i says all that 1b of round i + 1 would. The coordinator goes on
//                  with 2a of round i + 1, a classic one: two delays more.
//   uncoordinated  the acceptors do that by themselves, and vote at once in round i + 1, another
//                  fast one: one delay more, if they pick the same value.
//   new_round      the coordinator begins round i + 1 with phase 1: four delays more.
//
// Like the paper and its specification, this code decides a single value. multi_paxos.h shows how
// many "instances" (2.4) form a log.
//
// Fast rounds take more votes than classic ones. "Quorum Requirement: (a) any i-quorum and any
// j-quorum have non-empty intersection; (b) if j is a fast round number, then any i-quorum and any
// two j-quorums have non-empty intersection" (3.1). With majorities for classic rounds that is
// ceil(3n/4) of n acceptors, the most failures E that satisfy 2E + F < n (3.4.1). Classic quorums
// may be any of sim/protocol/quorum.h.
//
// There is no leader election. The first member begins round 1 when it starts. Later, a proposer
// that has waited too long coordinates a round itself, a classic one unless `fast_turns` allows a
// fast one. A coordinator that may pick any value in a fast round always sends "any"; the paper
// advises it to send a proposal if it knows one (3.1).
//
// The acceptor's promise and vote and the coordinator's highest round are durable. An "any" message
// is not: an acceptor that restarts must receive it again before it votes for a proposal.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "algorithms/consensus/fast_paxos/config.h"
#include "algorithms/consensus/fast_paxos/goals.h"
#include "algorithms/consensus/fast_paxos/types.h"
#include "sim/protocol/step.h"

namespace ballast::fast_paxos {

enum class Timer : std::uint8_t {
  retransmit,  // the coordinator repeats a request that no quorum has answered
  back_off,    // the refused coordinator tries a higher round
  take_over,   // the proposer has waited too long and becomes a coordinator
  inquire      // the learner asks for the decision
};
constexpr auto enumerators(Timer) {
  return std::array<std::string_view, 4>{"retransmit", "back_off", "take_over", "inquire"};
}

class FastPaxos : public WithMutants<FastPaxos> {
 public:
  static constexpr std::string_view name = "fast_paxos";
  static constexpr std::string_view summary =
      "Agreement on one value in two message delays (Lamport, \"Fast Paxos\", 2006).";
  static constexpr std::array operations = {Operation::propose};
  static constexpr auto goals = fast_paxos::goals;
  using Config = fast_paxos::Config;
  using Message = fast_paxos::Message;
  using Record = fast_paxos::Record;
  using Timer = fast_paxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = fast_paxos::State;

  explicit FastPaxos(const Config& config) : config_(config) {}

  void on_recover(const Record& record);
  void on_start(Step<FastPaxos>& step);
  void on_message(NodeId from, const Message& message, Step<FastPaxos>& step);
  void on_timer(Timer timer, Step<FastPaxos>& step);
  // Answers with the decided value once it is known; that value may be another client's. A repeated
  // request changes nothing.
  void on_request(const Request& request, Step<FastPaxos>& step);
  State state() const;
  ReportedState account() const { return paxos::account_of(acceptor_.promised, acceptor_.vote); }

 protected:
  // Each virtual function is one rule of the paper.
  using Values = std::vector<std::int64_t>;

  // Rounds, quorums and stable storage (fast_paxos.cc)
  Rounds rounds(const Step<FastPaxos>& step) const;
  virtual bool is_fast(const Ballot& ballot) const;
  bool is_quorum_of(const Ballot& round, Phase phase, Members members,
                    const std::vector<NodeId>& acceptors) const;
  virtual void persist(const Record& record, Step<FastPaxos>& step);

  // Coordinator (coordinator.cc)
  std::optional<std::int64_t> known_proposal() const;
  Ballot current_round() const;
  void start_turn(Step<FastPaxos>& step);
  virtual bool may_begin_fast(std::uint64_t turn, const Rounds& all) const;
  void start_round(Ballot ballot, Step<FastPaxos>& step);  // phase 1a
  void receive(NodeId from, const Promise& promise, Step<FastPaxos>& step);
  virtual bool count_promise(Preparing& preparing, const PromiseHeard& promise, Members members);
  virtual bool may_send_any(const Ballot& round, bool votes_reported) const;
  void send_any(Ballot ballot, std::vector<NodeId> recovery, Step<FastPaxos>& step);  // phase 2a
  void start_phase_2(Ballot ballot, std::int64_t value, Step<FastPaxos>& step);       // phase 2a
  void receive(NodeId from, const Refused& refused, Step<FastPaxos>& step);
  void retransmit(Step<FastPaxos>& step);

  // The rule of Figure 2 (coordinator.cc)
  std::optional<std::int64_t> pick(const Promises& reports, Step<FastPaxos>& step) const;
  virtual Values values_in(Ballot k, const Promises& reports) const;
  virtual std::int64_t pick_among(const Values& v, Ballot k, const Promises& reports,
                                  Step<FastPaxos>& step) const;
  bool satisfies_o4(const Vote& w, const Promises& reports, Members members) const;

  // Acceptor (acceptor.cc)
  Ballot promised_by_vote_in(const Ballot& ballot) const;
  bool has_voted_in(const Ballot& round) const;
  void receive(NodeId from, const Propose& propose, Step<FastPaxos>& step);
  void vote_if_open(std::int64_t value, Step<FastPaxos>& step);
  virtual bool may_vote_fast(const Vote& vote) const;
  void receive(NodeId from, const AcceptAny& any, Step<FastPaxos>& step);
  void receive(NodeId from, const Prepare& prepare, Step<FastPaxos>& step);        // phase 1b
  virtual void receive(NodeId from, const Accept& accept, Step<FastPaxos>& step);  // phase 2b
  virtual bool may_accept(const Ballot& round) const;
  void cast(const Vote& vote, Step<FastPaxos>& step);
  void receive(NodeId from, const Inquire& inquire, Step<FastPaxos>& step);

  // Learner (acceptor.cc)
  void receive(NodeId from, const Accepted& accepted, Step<FastPaxos>& step);
  virtual void record_vote(NodeId from, const Vote& vote);
  virtual bool is_chosen(const Vote& vote, Members members) const;
  void receive(NodeId from, const Decision& decision, Step<FastPaxos>& step);
  void decide(std::int64_t value, Step<FastPaxos>& step);

  // Collision recovery (recovery.cc)
  Promises votes_in(const Ballot& round) const;
  void look_for_collision(Ballot round, Step<FastPaxos>& step);
  virtual bool may_still_choose(const Promises& votes, Members members) const;
  bool recover_as_coordinator(Ballot round, Step<FastPaxos>& step);
  virtual bool is_recovery_quorum(Ballot round, const Promises& votes, Members members) const;
  virtual void finish_recovery(Ballot round, std::int64_t value, Step<FastPaxos>& step);
  virtual void recover_as_acceptor(Ballot round, Step<FastPaxos>& step);
  bool may_vote_after(Ballot round) const;

  Config config_;
  Proposer proposer_;
  Coordinator coordinator_;
  Acceptor acceptor_;
  Learner learner_;
};

}  // namespace ballast::fast_paxos

namespace ballast {
using fast_paxos::FastPaxos;
}
