// Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
// sim/protocol/algorithm.h and step.h are the manual.
#include <set>

#include "sim/protocol/register.h"

namespace ballast::mynode_algorithm {

// Messages and records are plain structs. One line describes each of them, for traces and hashing.
struct Prepare {
  std::int64_t ballot = 0;
  BALLAST_DESCRIBE(Prepare, ballot);
};
struct Promise {
  std::int64_t ballot = 0, last_ballot = 0, last_value = 0;
  BALLAST_DESCRIBE(Promise, ballot, last_ballot, last_value);
};
struct Accept {
  std::int64_t ballot = 0, value = 0;
  BALLAST_DESCRIBE(Accept, ballot, value);
};
struct Accepted {
  std::int64_t ballot = 0;
  BALLAST_DESCRIBE(Accepted, ballot);
};
struct State {
  std::int64_t promised = 0, last_ballot = 0, last_value = 0;
  bool chosen = false;
  BALLAST_DESCRIBE(State, promised, last_ballot, last_value, chosen);
};
BALLAST_ENUM(Timer, retry);

// A node from its boot to its crash. Only the journal survives.
class Node : public Algorithm {
 public:
  static constexpr std::string_view name = "mynode";
  static constexpr std::string_view summary = "Paxos for one value.";
  static constexpr std::array operations = {Operation::propose};
  using Message = std::variant<Prepare, Promise, Accept, Accepted>;
  using Record = std::variant<Prepare, Accept>;  // the messages that the acceptor has agreed to
  using Timer = mynode_algorithm::Timer;
  enum Unhandled { on_write_error, on_connection_error };  // to add one, take it off this list

  void on_recover(const Record& record) {
    promised_ = std::visit([](const auto& each) { return each.ballot; }, record);
    if (const auto* accept = std::get_if<Accept>(&record)) last_ = *accept;
  }

  void on_start(Step<Node>&) {}  // at each boot, after the recovery

  void on_request(const Request& request, Step<Node>& step) {
    if (chosen_) return step.reply(request.id, {Outcome::ok, proposal_, {}});
    waiting_.push_back(request.id);
    if (ballot_ > 0) return;
    proposal_ = request.command.value;
    step.observe(Proposed{{static_cast<std::uint64_t>(proposal_)}});
    on_timer(Timer::retry, step);
  }

  // Begins a ballot that no node has used before, unless a value is chosen.
  void on_timer(Timer, Step<Node>& step) {
    if (chosen_) return;
    const std::int64_t count = std::ssize(step.members());
    ballot_ = promised_ = (promised_ / count + 1) * count + step.self().value;
    adopted_ = 0;
    promises_ = accepts_ = {};
    step.persist(Prepare{ballot_});  // messages, replies and facts wait until it is on disk
    for (const NodeId to : step.members()) step.send(to, Prepare{ballot_});
    step.set_timer(Timer::retry, Duration{150'000'000}, Duration{300'000'000});
  }

  void on_message(NodeId sender, const Message& message, Step<Node>& step) {
    const auto ballot = std::visit([](const auto& each) { return each.ballot; }, message);
    const std::size_t majority = step.members().size() / 2 + 1;
    if (std::holds_alternative<Prepare>(message) && ballot >= promised_) {
      promised_ = ballot;
      step.persist(Prepare{ballot});
      step.send(sender, Promise{ballot, last_.ballot, last_.value});
    } else if (const auto* promise = std::get_if<Promise>(&message)) {
      if (ballot != ballot_ || promises_.size() == majority) return;
      if (promise->last_ballot > adopted_) {  // that value may be chosen already
        adopted_ = promise->last_ballot;
        proposal_ = promise->last_value;
      }
      promises_.insert(sender);
      if (promises_.size() < majority) return;
      for (const NodeId to : step.members()) step.send(to, Accept{ballot, proposal_});
    } else if (std::holds_alternative<Accept>(message) && ballot >= promised_) {
      promised_ = ballot;
      last_ = std::get<Accept>(message);
      step.persist(last_);
      step.send(sender, Accepted{ballot});
    } else if (std::holds_alternative<Accepted>(message) && ballot == ballot_ && !chosen_) {
      accepts_.insert(sender);
      chosen_ = accepts_.size() == majority;
      if (!chosen_) return;
      step.observe(Decided{Slot{1}, {static_cast<std::uint64_t>(proposal_)}});
      for (const RequestId request : waiting_) step.reply(request, {Outcome::ok, proposal_, {}});
    }
  }

  // Traces and the story of a violation show this.
  State state() const { return {promised_, last_.ballot, last_.value, chosen_}; }

 private:
  std::int64_t promised_ = 0;  // as an acceptor
  Accept last_;
  std::int64_t ballot_ = 0, proposal_ = 0, adopted_ = 0;  // as a proposer
  std::set<NodeId> promises_, accepts_;
  bool chosen_ = false;
  std::vector<RequestId> waiting_;
};

// This line registers the algorithm: `list` shows it, and scenarios can name it.
const Register<Node> registered;

}  // namespace ballast::mynode_algorithm
