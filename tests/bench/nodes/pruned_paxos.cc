// Lightweight transactions like those of Cassandra and Scylla. Each key has one Paxos state, which
// decides one update after another. An update holds only the cells that it changes, and a commit
// applies it to the row, where the later ballot wins. When all replicas have a commit, they prune
// it. Any server can coordinate, but clients are sent to the first live server of the key's ring.
#include <deque>
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::pruned_paxos {

using Key = std::uint64_t;
constexpr Duration tick_interval = 50_ms;
constexpr Duration down_after = 200_ms;
constexpr DurationRange backoff = {10_ms, 100_ms};

struct Ballot {
  std::int64_t time = 0;  // by the wall clock, unless the coordinator has seen a later ballot
  NodeId node;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
  BALLAST_DESCRIBE(Ballot, time, node);
};
struct Update {
  bool writes = false;  // a refused cas changes only its session
  std::int64_t value = 0;
  Session session;
  BALLAST_DESCRIBE(Update, writes, value, session);
};
struct Proposal {
  Ballot ballot;
  std::optional<Update> update;
  BALLAST_DESCRIBE(Proposal, ballot, update);
};
struct Row {
  Ballot written;
  std::int64_t value = 0;
  std::vector<Session> sessions;
  BALLAST_DESCRIBE(Row, written, value, sessions);

  void merge(const Row& other) {
    if (other.written > written) {
      written = other.written;
      value = other.value;
    }
    for (const Session& session : other.sessions) {
      if (covering(session.last) != nullptr) continue;
      std::erase_if(sessions, [&](const Session& s) { return same_session(s.last, session.last); });
      sessions.push_back(session);
    }
  }

  // Returns the session if it has got as far as this request.
  const Session* covering(const RequestId& id) const {
    const auto session = std::ranges::find_if(sessions, [&](const Session& s) {
      return same_session(s.last, id) && s.last.sequence >= id.sequence;
    });
    return session == sessions.end() ? nullptr : &*session;
  }
};
struct Slot {  // all that a replica keeps for a key
  Key key = 0;
  Ballot promised;
  Proposal accepted, committed;
  Row row;
  BALLAST_DESCRIBE(Slot, key, promised, accepted, committed, row);
};
struct Heartbeat {
  BALLAST_DESCRIBE(Heartbeat);
};
struct Prepare {
  Key key = 0;
  Ballot ballot;
  BALLAST_DESCRIBE(Prepare, key, ballot);
};
struct Promise {
  Ballot ballot;
  Slot before;
  BALLAST_DESCRIBE(Promise, ballot, before);
};
struct Propose {
  Key key = 0;
  Proposal proposal;
  BALLAST_DESCRIBE(Propose, key, proposal);
};
struct Accepted {
  Key key = 0;
  Ballot ballot;
  BALLAST_DESCRIBE(Accepted, key, ballot);
};
struct Refused {
  Key key = 0;
  Ballot ballot, promised;
  BALLAST_DESCRIBE(Refused, key, ballot, promised);
};
struct Commit {
  Key key = 0;
  Proposal proposal;
  BALLAST_DESCRIBE(Commit, key, proposal);
};
struct Learnt {
  Key key = 0;
  Ballot ballot;
  BALLAST_DESCRIBE(Learnt, key, ballot);
};
struct Prune {
  Key key = 0;
  Ballot ballot;
  BALLAST_DESCRIBE(Prune, key, ballot);
};
BALLAST_ENUM(Timer, tick, retry);
BALLAST_ENUM(Stage, idle, preparing, proposing, committing, backing_off);
struct State {
  NodeId coordinator;  // of key 0
  std::uint64_t waiting = 0;
  BALLAST_DESCRIBE(State, coordinator, waiting);
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = down_after + backoff.max}; }
  static constexpr std::string_view name = "pruned_paxos";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "pruned_paxos";
  static constexpr std::string_view summary = "Registers with a round of Paxos for each request.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  using Config = pruned_paxos::Config;
  using Message =
      std::variant<Heartbeat, Prepare, Promise, Propose, Accepted, Refused, Commit, Learnt, Prune>;
  using Record = std::variant<Ballot, Slot>;
  using Timer = pruned_paxos::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    if (const auto* ballot = std::get_if<Ballot>(&record)) latest_ = ballot->time;
    if (const auto* slot = std::get_if<Slot>(&record)) slots_[slot->key] = *slot;
  }

  void on_start(Step<Node>& step) {
    for (const NodeId member : step.members()) heard_[member] = step.monotonic();
    on_timer(Timer::tick, step);
  }

  void on_request(const Request& request, Step<Node>& step) {
    const Key key = request.command.key;
    const NodeId first = coordinator(key, step);
    if (first != step.self()) return step.reply(request.id, redirect(first));
    Round& round = rounds_[key];
    if (!std::ranges::contains(round.requests, request)) round.requests.push_back(request);
    if (round.stage == Stage::idle) prepare(key, step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    heard_[from] = step.monotonic();
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer timer, Step<Node>& step) {
    if (timer == Timer::tick) {
      first_ = coordinator(0, step);
      step.broadcast(Heartbeat{});
      return step.set_timer(Timer::tick, tick_interval);
    }
    const Key key = step.timer_key();
    rounds_[key].stage == Stage::backing_off ? prepare(key, step) : send_open(key, step);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  State state() const {
    State state{first_, 0};
    for (const auto& [key, round] : rounds_) state.waiting += round.requests.size();
    return state;
  }

 protected:
  // A promise leaves the ballot of the accepted proposal as it is.
  virtual void promise(Slot& slot, Ballot ballot) const { slot.promised = ballot; }
  // The replica may have missed the Prepare, so accepting is promising too.
  virtual void accept(Slot& slot, const Proposal& proposal) const {
    slot.promised = proposal.ballot;
    slot.accepted = proposal;
  }
  // The ballots stay, because an earlier proposal may still be under way.
  virtual void prune(Slot& slot) const { slot.committed.update.reset(); }
  // An accepted proposal may be the only trace of a decision, however old it is.
  virtual void expire(Slot&, Time /*now*/) const {}
  // The latest promise need not have come with a proposal.
  virtual Ballot rank(const Slot& slot) const { return slot.accepted.ballot; }
  // The replicas have just promised to refuse the ballot that an unfinished proposal has.
  virtual Ballot replay_ballot(const Proposal&, Ballot own) const { return own; }
  // The next proposal displaces the last, so a majority must have applied that one.
  virtual bool awaits_repair() const { return true; }
  // Another coordinator may finish a proposal that a replica has refused.
  virtual bool refusal_is_final() const { return false; }

 private:
  struct Round {
    std::deque<Request> requests;  // the first one is being served
    Stage stage = Stage::idle;
    Proposal proposal;
    bool is_own = false;  // the proposal is that of the first request
    std::vector<NodeId> answered;
    std::vector<Slot> promises;
    Ballot committed;  // the last commit that this node has sent
    std::vector<NodeId> learners;
  };

  // As a replica.

  void handle(NodeId, const Heartbeat&, Step<Node>&) {}

  void handle(NodeId from, const Prepare& m, Step<Node>& step) {
    Slot& slot = load(m.key, step);
    if (m.ballot < slot.promised) return step.send(from, Refused{m.key, m.ballot, slot.promised});
    step.send(from, Promise{m.ballot, slot});
    promise(slot, m.ballot);
    step.persist(slot);
  }

  void handle(NodeId from, const Propose& m, Step<Node>& step) {
    Slot& slot = load(m.key, step);
    const Ballot ballot = m.proposal.ballot;
    if (ballot < slot.promised) return step.send(from, Refused{m.key, ballot, slot.promised});
    if (ballot > slot.committed.ballot) accept(slot, m.proposal);
    step.persist(slot);
    step.send(from, Accepted{m.key, ballot});
  }

  void handle(NodeId from, const Commit& m, Step<Node>& step) {
    Slot& slot = load(m.key, step);
    const auto& [ballot, update] = m.proposal;
    if (update)
      slot.row.merge({update->writes ? ballot : Ballot{}, update->value, {update->session}});
    slot.promised = std::max(slot.promised, ballot);
    if (slot.accepted.ballot <= ballot) slot.accepted = {};
    if (slot.committed.ballot < ballot) slot.committed = m.proposal;
    step.persist(slot);
    step.send(from, Learnt{m.key, ballot});
  }

  void handle(NodeId, const Prune& m, Step<Node>& step) {
    Slot& slot = load(m.key, step);
    if (slot.committed.ballot != m.ballot) return;
    prune(slot);
    step.persist(slot);
  }

  Slot& load(Key key, const Step<Node>& step) {
    Slot& slot = slots_[key];
    slot.key = key;
    expire(slot, step.now());
    return slot;
  }

  // As a coordinator.

  void handle(NodeId from, const Promise& m, Step<Node>& step) {
    Round& round = rounds_[m.before.key];
    if (!counts(round, Stage::preparing, m.ballot, from)) return;
    round.promises.push_back(m.before);
    if (has_majority(round, step)) examine(m.before.key, step);
  }

  void handle(NodeId from, const Accepted& m, Step<Node>& step) {
    Round& round = rounds_[m.key];
    if (counts(round, Stage::proposing, m.ballot, from) && has_majority(round, step))
      enter(m.key, Stage::committing, step);
  }

  void handle(NodeId, const Refused& m, Step<Node>& step) {
    Round& round = rounds_[m.key];
    latest_ = std::max(latest_, m.promised.time);
    if (m.ballot != round.proposal.ballot) return;
    if (round.stage != Stage::preparing && round.stage != Stage::proposing) return;
    if (round.is_own && refusal_is_final()) return finish(m.key, {Outcome::failed, 0, {}}, step);
    round.stage = Stage::backing_off;
    step.set_timer({Timer::retry, m.key}, backoff);
  }

  void handle(NodeId from, const Learnt& m, Step<Node>& step) {
    Round& round = rounds_[m.key];
    if (m.ballot == round.committed) {
      add_once(round.learners, from);
      if (round.learners.size() == step.members().size()) send_all(Prune{m.key, m.ballot}, step);
    }
    if (!counts(round, Stage::committing, m.ballot, from) || !has_majority(round, step)) return;
    if (!round.is_own) return prepare(m.key, step);
    finish(m.key, ok(round.proposal.update->session.result), step);
  }

  // The ballot is durable, so that a restart cannot repeat it.
  void prepare(Key key, Step<Node>& step) {
    Round& round = rounds_[key];
    latest_ = std::max({latest_ + 1, slots_[key].promised.time + 1, step.now().ns});
    round.proposal = {{latest_, step.self()}, {}};
    round.is_own = false;
    round.promises.clear();
    step.persist(round.proposal.ballot);
    enter(key, Stage::preparing, step);
  }

  // Finishes what earlier coordinators have left, or else serves the request.
  void examine(Key key, Step<Node>& step) {
    Round& round = rounds_[key];
    const auto by_commit = [](const Slot& slot) { return slot.committed.ballot; };
    const auto by_rank = [&](const Slot& slot) { return rank(slot); };
    const Proposal last = std::ranges::max_element(round.promises, {}, by_commit)->committed;
    const Proposal open = std::ranges::max_element(round.promises, {}, by_rank)->accepted;
    if (open.update && open.ballot > last.ballot) {
      round.proposal = {replay_ballot(open, round.proposal.ballot), open.update};
      return enter(key, Stage::proposing, step);
    }
    if (by_commit(*std::ranges::min_element(round.promises, {}, by_commit)) < last.ballot) {
      if (awaits_repair()) {
        round.proposal = last;
        return enter(key, Stage::committing, step);
      }
      send_all(Commit{key, last}, step);
    }
    serve(key, step);
  }

  void serve(Key key, Step<Node>& step) {
    Round& round = rounds_[key];
    Row row;
    for (const Slot& slot : round.promises) row.merge(slot.row);
    const Request request = round.requests.front();
    if (is_read(request)) return finish(key, ok(row.value), step);
    if (const Session* done = row.covering(request.id)) return finish(key, ok(done->result), step);
    const bool is_cas = request.command.operation == Operation::cas;
    const bool writes = !is_cas || row.value == request.command.expected;
    round.proposal.update = Update{writes, request.command.value, {request.id, is_cas && writes}};
    round.is_own = true;
    enter(key, Stage::proposing, step);
  }

  void finish(Key key, const Response& response, Step<Node>& step) {
    Round& round = rounds_[key];
    step.reply(round.requests.front().id, response);
    round.requests.pop_front();
    if (!round.requests.empty()) return prepare(key, step);
    round.stage = Stage::idle;
    step.cancel_timer({Timer::retry, key});
  }

  void enter(Key key, Stage stage, Step<Node>& step) {
    Round& round = rounds_[key];
    round.stage = stage;
    round.answered.clear();
    if (stage == Stage::committing) {
      round.committed = round.proposal.ballot;
      round.learners.clear();
    }
    send_open(key, step);
  }

  // Sends the message of this stage to the replicas that have not answered it.
  void send_open(Key key, Step<Node>& step) {
    const Round& round = rounds_[key];
    for (const NodeId replica : step.members()) {
      if (std::ranges::contains(round.answered, replica)) continue;
      if (round.stage == Stage::preparing) step.send(replica, Prepare{key, round.proposal.ballot});
      if (round.stage == Stage::proposing) step.send(replica, Propose{key, round.proposal});
      if (round.stage == Stage::committing) step.send(replica, Commit{key, round.proposal});
    }
    step.set_timer({Timer::retry, key}, tick_interval);
  }

  static void send_all(const Message& message, Step<Node>& step) {
    for (const NodeId replica : step.members()) step.send(replica, message);
  }

  // Notes an answer, and tells whether the round was waiting for it.
  static bool counts(Round& round, Stage stage, Ballot ballot, NodeId from) {
    if (round.stage != stage || round.proposal.ballot != ballot) return false;
    if (std::ranges::contains(round.answered, from)) return false;
    round.answered.push_back(from);
    return true;
  }

  static bool has_majority(const Round& round, const Step<Node>& step) {
    return round.answered.size() >= majority(step.members().size());
  }

  NodeId coordinator(Key key, const Step<Node>& step) const {
    const auto ring = step.members();
    for (Key place = key % ring.size();; ++place) {
      const NodeId node = ring[place % ring.size()];
      if (node == step.self() || step.monotonic() - heard_.at(node) < down_after) return node;
    }
  }

  std::map<Key, Slot> slots_;
  std::map<Key, Round> rounds_;
  std::int64_t latest_ = 0;  // the time of the latest ballot that this node has used or lost to
  std::map<NodeId, Time> heard_;
  NodeId first_;
};

const Register<Node> registered;

// The mistakes.

struct PromiseRenewsProposal final : Mutant<PromiseRenewsProposal, Node> {
  using Mutant::Mutant;
  void promise(Slot& slot, Ballot ballot) const override {
    slot.promised = ballot;
    if (slot.accepted.update) slot.accepted.ballot = ballot;
  }
};
const RegisterMutant<PromiseRenewsProposal> promise_renews_proposal("promise_renews_proposal");

struct AcceptKeepsPromise final : Mutant<AcceptKeepsPromise, Node> {
  using Mutant::Mutant;
  void accept(Slot& slot, const Proposal& proposal) const override { slot.accepted = proposal; }
};
const RegisterMutant<AcceptKeepsPromise> accept_keeps_promise("accept_keeps_promise");

struct PruneDropsBallots final : Mutant<PruneDropsBallots, Node> {
  using Mutant::Mutant;
  void prune(Slot& slot) const override {
    if (slot.promised == slot.committed.ballot) slot.promised = {};
    slot.committed = {};
  }
};
const RegisterMutant<PruneDropsBallots> prune_drops_ballots("prune_drops_ballots");

struct ProposalsExpire final : Mutant<ProposalsExpire, Node> {
  using Mutant::Mutant;
  void expire(Slot& slot, Time now) const override {
    constexpr Duration time_to_live = 1000_ms;
    if (now.ns - slot.accepted.ballot.time > time_to_live.ns) slot.accepted = {};
  }
};
const RegisterMutant<ProposalsExpire> proposals_expire("proposals_expire");

struct RanksByPromise final : Mutant<RanksByPromise, Node> {
  using Mutant::Mutant;
  Ballot rank(const Slot& slot) const override { return slot.promised; }
};
const RegisterMutant<RanksByPromise> ranks_by_promise("ranks_by_promise");

struct ReplaysOldBallot final : Mutant<ReplaysOldBallot, Node> {
  using Mutant::Mutant;
  Ballot replay_ballot(const Proposal& open, Ballot) const override { return open.ballot; }
};
const RegisterMutant<ReplaysOldBallot> replays_old_ballot("replays_old_ballot");

struct RepairsInBackground final : Mutant<RepairsInBackground, Node> {
  using Mutant::Mutant;
  bool awaits_repair() const override { return false; }
};
const RegisterMutant<RepairsInBackground> repairs_in_background("repairs_in_background");

struct RefusalMeansFailed final : Mutant<RefusalMeansFailed, Node> {
  using Mutant::Mutant;
  bool refusal_is_final() const override { return true; }
};
const RegisterMutant<RefusalMeansFailed> refusal_means_failed("refusal_means_failed");

}  // namespace ballast::nodes::pruned_paxos
