// Single-decree Paxos: Leslie Lamport, "Paxos Made Simple", ACM SIGACT News 32(4), 2001. Sections
// and quotations refer to that paper.
//
// All members agree on one value that a client proposed. Every member plays all three roles:
//
//   proposer                     acceptors                   learners
//      |--- 1a Prepare(n) ----------->|                          |
//      |<-- 1b Promise(n, vote) ------|                          |
//      |--- 2a Accept(n, v) --------->|--- 2b Accepted(n, v) --->|
//
// An acceptor that has promised a higher ballot answers Refused. A learner that does not know the
// decision sends Inquire from time to time. The answer is Decision, or Accepted if the receiver
// knows only its own vote.
//
// The proposer's highest round and the acceptor's promise and vote are durable (section 2.5). The
// decision is not: a node that restarts learns it again from the acceptors.
//
// Left out: a distinguished proposer or learner (sections 2.3 and 2.4), a sequence of decisions
// (section 3), changes of membership. Quorums need not be majorities (Howard, Malkhi and
// Spiegelman, "Flexible Paxos", 2016): see sim/protocol/quorum.h.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/consensus/paxos/config.h"
#include "algorithms/consensus/paxos/goals.h"
#include "algorithms/consensus/paxos/types.h"
#include "sim/protocol/step.h"

namespace ballast::paxos {

using Message = std::variant<Prepare, Promise, Accept, Accepted, Refused, Inquire, Decision>;
using Record = std::variant<RoundUsed, PromiseGiven, Vote>;

enum class Timer : std::uint8_t {
  retransmit,  // the proposer repeats a request that no majority has answered
  back_off,    // the refused proposer tries a higher ballot
  inquire      // the learner asks for the decision
};
constexpr auto enumerators(Timer) {
  return std::array<std::string_view, 3>{"retransmit", "back_off", "inquire"};
}

// --- The three roles ----------------------------------------------------------------------------

struct Proposer {
  std::uint64_t round = 0;          // durable: the highest round used
  std::uint32_t refusals = 0;       // how many ballots were refused
  std::optional<std::int64_t> own;  // the value to propose if no vote is reported
  std::vector<RequestId> clients;   // requests that wait for the decision, one per session
  std::variant<Idle, Preparing, Asking, BackingOff> phase;
  BALLAST_DESCRIBE(Proposer, round, refusals, own, clients, phase);
};

struct Acceptor {
  Ballot promised;           // durable: no lower ballot is accepted
  std::optional<Vote> vote;  // durable: the highest-numbered proposal that it has accepted
  BALLAST_DESCRIBE(Acceptor, promised, vote);
};

struct State {
  Proposer proposer;
  Acceptor acceptor;
  Learner learner;
  BALLAST_DESCRIBE(State, proposer, acceptor, learner);
};

// --- The member ---------------------------------------------------------------------------------

class Paxos : public WithMutants<Paxos> {
 public:
  static constexpr std::string_view name = "paxos";
  static constexpr std::string_view summary =
      "Agreement on one value (Lamport, \"Paxos Made Simple\", 2001).";
  static constexpr std::array operations = {Operation::propose};
  static constexpr auto goals = paxos::goals;
  using Config = paxos::Config;
  using Message = paxos::Message;
  using Record = paxos::Record;
  using Timer = paxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = paxos::State;

  explicit Paxos(const Config& config) : config_(config) {}

  void on_recover(const Record& record);
  void on_start(Step<Paxos>& step);
  void on_message(NodeId from, const Message& message, Step<Paxos>& step);
  void on_timer(Timer timer, Step<Paxos>& step);
  // Answers with the decided value once it is known; that value may be another client's. A repeated
  // request changes nothing.
  void on_request(const Request& request, Step<Paxos>& step);
  State state() const;
  ReportedState account() const { return account_of(acceptor_.promised, acceptor_.vote); }

 protected:
  // Each virtual function is one rule of the paper; paxos.cc quotes it.

  // Proposer
  virtual void start_ballot(Step<Paxos>& step);  // phase 1a
  virtual Ballot ballot_for(std::uint64_t round, NodeId self) const;
  void receive(NodeId from, const Promise& promise, Step<Paxos>& step);
  virtual bool count_promise(Preparing& preparing, const PromiseHeard& promise, Members members);
  virtual std::int64_t pick_value(const Promises& promises) const;
  void start_phase_2(Ballot ballot, std::int64_t value, Step<Paxos>& step);  // phase 2a
  void receive(NodeId from, const Refused& refused, Step<Paxos>& step);
  void retransmit(Step<Paxos>& step);

  // Acceptor
  virtual void receive(NodeId from, const Prepare& prepare, Step<Paxos>& step);  // phase 1b
  virtual bool may_promise(const Ballot& ballot) const;
  virtual std::optional<Vote> vote_to_report() const;
  void receive(NodeId from, const Accept& accept, Step<Paxos>& step);  // phase 2b
  virtual bool may_accept(const Ballot& ballot) const;
  virtual void receive(NodeId from, const Inquire& inquire, Step<Paxos>& step);

  // Learner
  void receive(NodeId from, const Accepted& accepted, Step<Paxos>& step);
  virtual void record_vote(NodeId from, const Vote& vote, Members members);
  virtual bool is_chosen(const Vote& vote, Members members) const;
  void receive(NodeId from, const Decision& decision, Step<Paxos>& step);
  void decide(std::int64_t value, Step<Paxos>& step);

  // Stable storage
  virtual void persist(const Record& record, Step<Paxos>& step);

  Config config_;
  Proposer proposer_;
  Acceptor acceptor_;
  Learner learner_;
  std::vector<bool> heard_;  // for each member: whether learner_ has its vote; saves a search
};

}  // namespace ballast::paxos

namespace ballast {
using paxos::Paxos;
}
