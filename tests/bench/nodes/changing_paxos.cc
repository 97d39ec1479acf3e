// Multi-Paxos with changes of membership (Lamport 2001, section 3): a change that is chosen for
// slot i names the voters from slot i + alpha on. Any node may lead. Reads go through the log.
#include <bit>
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::changing_paxos {

using Number = std::uint64_t;
using Nodes = std::uint64_t;  // n1 is the lowest bit
constexpr Number alpha = 3;

struct Prepare {
  Ballot ballot;
  Number applied = 0;
  BALLAST_DESCRIBE(Prepare, ballot, applied);
};
struct Accept {
  Ballot ballot;
  Number slot = 0;
  Request request;  // an empty one fills a gap
  BALLAST_DESCRIBE(Accept, ballot, slot, request);
};
struct Promise {
  Ballot ballot;
  std::vector<Accept> votes;
  BALLAST_DESCRIBE(Promise, ballot, votes);
};
struct Accepted {
  Ballot ballot;
  Number slot = 0;
  BALLAST_DESCRIBE(Accepted, ballot, slot);
};
struct Commit {  // also the heartbeat
  Ballot ballot;
  Number up_to = 0;
  BALLAST_DESCRIBE(Commit, ballot, up_to);
};
struct Fetch {  // also the answer to a message of a lower ballot
  Ballot ballot;
  Number applied = 0;
  BALLAST_DESCRIBE(Fetch, ballot, applied);
};
struct Chosen {
  Number after = 0;
  std::vector<Request> requests;
  BALLAST_DESCRIBE(Chosen, after, requests);
};
struct Promised {
  Ballot ballot;
  BALLAST_DESCRIBE(Promised, ballot);
};
BALLAST_ENUM(Role, follower, candidate, leader);
BALLAST_ENUM(Timer, election, heartbeat);
struct State {
  Role role = Role::follower;
  Ballot ballot;
  Number applied = 0;
  Nodes voters = 0;
  BALLAST_DESCRIBE(State, role, ballot, applied, voters);
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = 300_ms}; }
  static constexpr std::string_view name = "changing_paxos";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "changing_paxos";
  static constexpr std::string_view summary = "A store on Multi-Paxos whose voters can change.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::append,
                                            Operation::administer};
  using Config = changing_paxos::Config;
  using Message = std::variant<Prepare, Promise, Accept, Accepted, Commit, Fetch, Chosen>;
  using Record = std::variant<Promised, Accept, Chosen>;
  using Timer = changing_paxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    if (const auto* promised = std::get_if<Promised>(&record)) ballot_ = promised->ballot;
    if (const auto* vote = std::get_if<Accept>(&record)) {
      ballot_ = std::max(ballot_, vote->ballot);
      votes_[vote->slot] = *vote;
    }
    if (const auto* chosen = std::get_if<Chosen>(&record)) log_.push_back(chosen->requests.at(0));
  }

  void on_start(Step<Node>& step) {
    for (const NodeId member : step.members()) voters_[0] |= bit(member);
    for (const Request& request : std::exchange(log_, {})) apply(recovered(request));
    for (auto& [slot, vote] : votes_) vote.ballot = recovered_ballot(vote.ballot, ballot_);
    await_leader(step);
  }

  void on_request(const Request& request, Step<Node>& step) {
    if (role_ != Role::leader)
      return step.reply(request.id,
                        redirect(role_ == Role::follower ? ballot_.proposer : NodeId{}));
    add_once(queue_, request);
    propose(step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer timer, Step<Node>& step) {
    if (timer == Timer::election) {
      raise({ballot_.round + 1, step.self()}, step);
      role_ = Role::candidate;
      promises_ = 0;
      next_ = log_.size() + 1;
      await_leader(step);
    }
    if (role_ == Role::follower) return;
    step.set_timer(Timer::heartbeat, 50_ms);
    if (!is_prepared(next_)) to_all(Prepare{ballot_, log_.size()}, step);
    if (role_ == Role::leader) step.broadcast(Commit{ballot_, log_.size()});
    for (const auto& [slot, open] : open_) step.broadcast(open.accept);
  }

  State state() const { return {role_, ballot_, log_.size(), voters_.rbegin()->second}; }

 protected:
  // The vote of the highest ballot may be for a chosen value.
  virtual bool prefers(const Accept& vote, const Accept& known) const {
    return vote.ballot > known.ballot;
  }
  // A promise survives a crash.
  virtual void save_promise(Step<Node>& step) const { step.persist(Promised{ballot_}); }
  // Only a vote of the leader's own ballot is sure to be for the chosen value.
  virtual bool is_chosen(const Accept& vote, const Commit& commit) const {
    return vote.ballot == commit.ballot;
  }
  // A value is chosen by the votes of one ballot.
  virtual bool counts(const Accepted& vote) const { return vote.ballot == ballot_; }
  // Phase 1 needs a quorum of the voters of each slot.
  virtual bool is_prepared(Number slot) const { return is_quorum(promises_, slot); }
  // The recovery repeats every command, also the changes of membership.
  virtual Request recovered(const Request& request) const { return request; }
  // A promise for an earlier ballot says nothing of the votes since then.
  virtual bool is_current(const Promise& promise) const { return promise.ballot == ballot_; }
  // The disk keeps the ballot of a vote apart from the promised one.
  virtual Ballot recovered_ballot(Ballot voted, Ballot /*promised*/) const { return voted; }
  // Every node answers, but only the voters count.
  virtual Nodes counted(Nodes answered, Nodes voters) const { return answered & voters; }

  Role role_ = Role::follower;

 private:
  struct Open {
    Accept accept;
    Nodes accepted = 0;
  };

  void handle(NodeId from, const Prepare& m, Step<Node>& step) {
    if (!obeys(from, m.ballot, step)) return;
    Promise promise{m.ballot, {}};
    for (auto vote = votes_.upper_bound(m.applied); vote != votes_.end(); ++vote)
      promise.votes.push_back(vote->second);
    step.send(from, std::move(promise));
  }

  void handle(NodeId from, const Promise& m, Step<Node>& step) {
    if (role_ == Role::follower || !is_current(m)) return;
    promises_ |= bit(from);
    for (const Accept& vote : m.votes) {
      Accept& known = reported_.try_emplace(vote.slot, vote).first->second;
      if (prefers(vote, known)) known = vote;
    }
    if (!is_prepared(next_)) return;
    role_ = Role::leader;
    step.cancel_timer(Timer::election);
    propose(step);
  }

  void handle(NodeId from, const Accept& m, Step<Node>& step) {
    if (!obeys(from, m.ballot, step)) return;
    step.persist(votes_[m.slot] = m);
    step.send(from, Accepted{m.ballot, m.slot});
  }

  void handle(NodeId from, const Accepted& m, Step<Node>& step) {
    if (!counts(m) || !open_.contains(m.slot)) return;
    open_[m.slot].accepted |= bit(from);
    const Number before = log_.size();
    while (!open_.empty() && is_quorum(open_.begin()->second.accepted, log_.size() + 1)) {
      const Request request = open_.extract(open_.begin()).mapped().accept.request;
      const std::int64_t result = learn(request, step);
      if (request.id.client || request.command.operation == Operation::administer)
        step.reply(request.id, ok(result));
    }
    propose(step);
    if (log_.size() > before && open_.empty()) step.broadcast(Commit{ballot_, log_.size()});
  }

  void handle(NodeId from, const Commit& m, Step<Node>& step) {
    if (!obeys(from, m.ballot, step)) return;
    while (log_.size() < m.up_to) {
      const auto vote = votes_.find(log_.size() + 1);
      if (vote == votes_.end() || !is_chosen(vote->second, m))
        return step.send(from, Fetch{ballot_, log_.size()});
      learn(vote->second.request, step);
    }
  }

  void handle(NodeId from, const Fetch& m, Step<Node>& step) {
    if (m.ballot > ballot_) obeys(from, m.ballot, step);
    if (m.applied >= log_.size()) return;
    step.send(from, Chosen{m.applied,
                           {log_.begin() + static_cast<std::ptrdiff_t>(m.applied), log_.end()}});
  }

  // A leader learns only by its own ballot, because its Commit vouches for the votes of that
  // ballot.
  void handle(NodeId, const Chosen& m, Step<Node>& step) {
    while (role_ == Role::follower && log_.size() - m.after < m.requests.size())
      learn(m.requests[log_.size() - m.after], step);
  }

  bool obeys(NodeId from, Ballot ballot, Step<Node>& step) {
    if (ballot < ballot_) {
      step.send(from, Fetch{ballot_, log_.size()});
      return false;
    }
    if (ballot > ballot_) raise(ballot, step);
    if (role_ == Role::follower) await_leader(step);
    return true;
  }

  void raise(Ballot ballot, Step<Node>& step) {
    ballot_ = ballot;
    save_promise(step);
    role_ = Role::follower;
    reported_.clear();
    open_.clear();
    queue_.clear();
  }

  void propose(Step<Node>& step) {
    for (; next_ <= log_.size() + alpha && is_prepared(next_); ++next_) {
      Accept accept{ballot_, next_, {}};
      if (const auto vote = reported_.lower_bound(next_); vote != reported_.end()) {
        if (vote->first == next_) accept.request = vote->second.request;
      } else if (queue_.empty()) {
        return;
      } else {
        accept.request = queue_.front();
        queue_.erase(queue_.begin());
      }
      open_[next_] = {accept};
      to_all(accept, step);
    }
  }

  std::int64_t learn(const Request& request, Step<Node>& step) {
    step.persist(Chosen{log_.size(), {request}});
    return apply(request);
  }

  std::int64_t apply(const Request& request) {
    log_.push_back(request);
    if (request.command.operation != Operation::administer) return table_.execute(request);
    const auto command = static_cast<Administration>(request.command.key);
    const NodeId node{static_cast<std::uint32_t>(request.command.value)};
    Nodes voters = voters_.rbegin()->second;
    if (command == Administration::add_voter) voters |= bit(node);
    if (command == Administration::remove) voters &= ~bit(node);
    if (command == Administration::set_voters) voters = static_cast<Nodes>(request.command.value);
    if (voters != 0) voters_[log_.size() + alpha] = voters;
    return 0;
  }

  bool is_quorum(Nodes nodes, Number slot) const {
    const Nodes voters = std::prev(voters_.upper_bound(slot))->second;
    return 2 * std::popcount(counted(nodes, voters)) > std::popcount(voters);
  }
  static Nodes bit(NodeId node) { return Nodes{1} << (node.value - 1); }
  static void to_all(const Message& message, Step<Node>& step) {
    for (const NodeId member : step.members()) step.send(member, message);
  }
  static void await_leader(Step<Node>& step) { step.set_timer(Timer::election, 150_ms, 300_ms); }

  Ballot ballot_;                           // the highest so far
  std::map<Number, Accept> votes_;          // by slot
  std::vector<Request> log_;                // chosen and applied
  std::map<Number, Nodes> voters_{{0, 0}};  // by their first slot
  Table table_;
  // As a candidate or a leader.
  Nodes promises_ = 0;
  Number next_ = 1;
  std::map<Number, Accept> reported_;
  std::map<Number, Open> open_;
  std::vector<Request> queue_;
};

const Register<Node> registered;

// The mistakes.

struct TakesFirstVote final : Mutant<TakesFirstVote, Node> {
  using Mutant::Mutant;
  bool prefers(const Accept&, const Accept&) const override { return false; }
};
const RegisterMutant<TakesFirstVote> takes_first_vote("takes_first_vote");

struct ForgetsPromise final : Mutant<ForgetsPromise, Node> {
  using Mutant::Mutant;
  void save_promise(Step<Node>&) const override {}
};
const RegisterMutant<ForgetsPromise> forgets_promise("forgets_promise");

struct CommitsAnyVote final : Mutant<CommitsAnyVote, Node> {
  using Mutant::Mutant;
  bool is_chosen(const Accept&, const Commit&) const override { return true; }
};
const RegisterMutant<CommitsAnyVote> commits_any_vote("commits_any_vote");

struct CountsOldAccepted final : Mutant<CountsOldAccepted, Node> {
  using Mutant::Mutant;
  bool counts(const Accepted&) const override { return true; }
};
const RegisterMutant<CountsOldAccepted> counts_old_accepted("counts_old_accepted");

struct PreparesOnce final : Mutant<PreparesOnce, Node> {
  using Mutant::Mutant;
  bool is_prepared(Number slot) const override {
    return role_ == Role::leader || Node::is_prepared(slot);
  }
};
const RegisterMutant<PreparesOnce> prepares_once("prepares_once");

struct RestartForgetsVoters final : Mutant<RestartForgetsVoters, Node> {
  using Mutant::Mutant;
  Request recovered(const Request& request) const override {
    return request.command.operation == Operation::administer ? Request{} : request;
  }
};
const RegisterMutant<RestartForgetsVoters> restart_forgets_voters("restart_forgets_voters");

// The mistakes that were held out.

struct CountsOldPromise final : Mutant<CountsOldPromise, Node> {
  using Mutant::Mutant;
  bool is_current(const Promise&) const override { return true; }
};
const RegisterMutant<CountsOldPromise> counts_old_promise("counts_old_promise");

struct SavesOneBallot final : Mutant<SavesOneBallot, Node> {
  using Mutant::Mutant;
  Ballot recovered_ballot(Ballot, Ballot promised) const override { return promised; }
};
const RegisterMutant<SavesOneBallot> saves_one_ballot("saves_one_ballot");

struct CountsNonVoters final : Mutant<CountsNonVoters, Node> {
  using Mutant::Mutant;
  Nodes counted(Nodes answered, Nodes) const override { return answered; }
};
const RegisterMutant<CountsNonVoters> counts_non_voters("counts_non_voters");

}  // namespace ballast::nodes::changing_paxos
