// Two-phase commit, after Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in
// Database Systems" (1987), section 7.4. This one file holds a protocol, its facts and its check.
//
// Each node is a shard with one lock. A client's job is a transaction across a few shards. The node
// that receives the job is the coordinator, and is itself one of the participants.
//
//   Phase 1. Each participant takes its lock and votes yes, or aborts and votes no.
//   Phase 2. The coordinator commits if all votes are yes, else aborts, and tells the others.
//
// Between its yes and the decision, a participant is in doubt: it may neither commit nor abort. If
// the coordinator disappears then, the lock stays taken, and even transactions among healthy nodes
// fail. A sweep of scenarios/two_phase_commit/three_shards.json finds this blocking.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "sim/base/rounded.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/register.h"
#include "sim/protocol/register_fact.h"

namespace ballast::two_phase_commit {

struct Transaction {
  NodeId coordinator;
  std::uint64_t number = 0;
  friend constexpr auto operator<=>(const Transaction&, const Transaction&) = default;
  BALLAST_DESCRIBE(Transaction, coordinator, number);
};

// Lets a Sentence mention a transaction. The story of a violation then shows the facts about it.
Sentence to_sentence(const Transaction& txn) {
  return Sentence("transaction {} of {}", txn.number, txn.coordinator)
      .about(Subject::of<Transaction>(txn.number, txn.coordinator.value));
}

// --- Facts. The last two also serve as journal records. ------------------------------------------

struct TxnBegun {
  Transaction txn;
  std::uint64_t participants = 0;
  BALLAST_DESCRIBE_AS("txn_begun", TxnBegun, txn, participants);
};
const RegisterFact<TxnBegun> begun_fact({
    .summary = "A coordinator has asked the participants of a transaction for their votes.",
    .words = [](const TxnBegun& f) { return Sentence("asked for votes on {}", f.txn); },
});

struct TxnPrepared {
  Transaction txn;
  BALLAST_DESCRIBE_AS("txn_prepared", TxnPrepared, txn);
};
const RegisterFact<TxnPrepared> prepared_fact({
    .summary = "A participant has voted yes, and holds its lock until it knows the decision.",
    .words = [](const TxnPrepared& f) { return Sentence("took its lock for {}", f.txn); },
});

struct TxnDecided {
  Transaction txn;
  bool commit = false;
  BALLAST_DESCRIBE_AS("txn_decided", TxnDecided, txn, commit);
};
const RegisterFact<TxnDecided> decided_fact({
    .summary = "A participant has committed or aborted a transaction.",
    .words =
        [](const auto& f) {
          return f.commit ? Sentence("committed {}", f.txn) : Sentence("aborted {}", f.txn);
        },
});

// --- The protocol --------------------------------------------------------------------------------

struct Prepare {
  Transaction txn;
  BALLAST_DESCRIBE(Prepare, txn);
};
struct Vote {
  Transaction txn;
  bool yes = false;
  BALLAST_DESCRIBE(Vote, txn, yes);
};
struct Decision {
  Transaction txn;
  bool commit = false;
  BALLAST_DESCRIBE(Decision, txn, commit);
};

BALLAST_ENUM(Timer, votes_missing, in_doubt);

struct Config : AlgorithmConfig {
  std::uint32_t participants = 2;
  Duration timeout{200'000'000};
  bool heuristic_abort = false;
  // A hook: sweeps scale their faults, and their wait for progress, to this time.
  Traits traits() const override { return {.inactivity_timeout = timeout}; }
  std::size_t request_hops(std::size_t) const override { return 2; }
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"timeout", timeout}};
  }
  static constexpr std::string_view name = "two_phase_commit";
  static constexpr auto fields = Fields{
      field("participants", &Config::participants,
            "The most nodes in a transaction: the coordinator and others, chosen at random.")
          .at_least(1),
      field("timeout", &Config::timeout, "How long a node waits for the votes or the decision.")
          .at_least(1'000),
      field("heuristic_abort", &Config::heuristic_abort,
            "Whether a participant in doubt aborts after the timeout, as X/Open XA allows. This "
            "avoids blocking and gives up atomicity.")};
};

struct State {
  std::optional<Transaction> locked_by;
  BALLAST_DESCRIBE(State, locked_by);
};

class Shard : public Algorithm {
 public:
  static constexpr std::string_view name = "two_phase_commit";
  static constexpr std::string_view summary =
      "An example with its own facts and check: atomic commitment that can block (Gray 1978).";
  static constexpr std::array operations = {Operation::work};
  using Config = two_phase_commit::Config;
  using Message = std::variant<Prepare, Vote, Decision>;
  using Record = std::variant<TxnPrepared, TxnDecided>;
  using Timer = two_phase_commit::Timer;
  enum Unhandled { on_write_error, on_connection_error };
  using State = two_phase_commit::State;

  explicit Shard(const Config& config) : config_(config) {}

  void on_recover(const Record& entry) {
    std::visit([&](const auto& change) { apply(change); }, entry);
  }

  // A coordinator without a decision in its journal has announced none, so it may still abort.
  void on_start(Step<Shard>& step) {
    if (!locked_by_) return;
    if (locked_by_->coordinator == step.self()) return record(TxnDecided{*locked_by_, false}, step);
    vote_yes(step);
  }

  void on_request(const Request& request, Step<Shard>& step) {
    if (request.id == request_) return;  // a duplicate
    if (locked_by_) return step.reply(request.id, {Outcome::failed, 0, {}});
    request_ = request.id;
    others_ = yet_to_vote_ = choose_others(step);
    // Each earlier transaction of this node has left a decision, so the number is new.
    const Transaction txn{step.self(), decisions_.size() + 1};
    record(TxnPrepared{txn}, step);
    step.observe(TxnBegun{txn, others_.size() + 1});
    if (others_.empty()) return decide(true, step);
    for (const NodeId other : others_) step.send(other, Prepare{txn});
    step.set_timer(Timer::votes_missing, config_.timeout);
  }

  void on_message(NodeId from, const Message& message, Step<Shard>& step) {
    std::visit([&](const auto& typed) { receive(from, typed, step); }, message);
  }

  void on_timer(Timer timer, Step<Shard>& step) {
    if (timer == Timer::votes_missing) return decide(false, step);
    if (config_.heuristic_abort) return record(TxnDecided{*locked_by_, false}, step);
    vote_yes(step);
  }

  State state() const { return {locked_by_}; }

 private:
  // The coordinator.

  std::vector<NodeId> choose_others(Step<Shard>& step) const {
    std::vector<NodeId> others(step.members().begin(), step.members().end());
    std::erase(others, step.self());
    while (others.size() >= config_.participants) {
      others.erase(others.begin() + static_cast<std::ptrdiff_t>(step.choose(others.size())));
    }
    return others;
  }

  void receive(NodeId from, const Vote& vote, Step<Shard>& step) {
    if (const auto known = decisions_.find(vote.txn); known != decisions_.end()) {
      return step.send(from, Decision{vote.txn, known->second});
    }
    ensure(locked_by_ == vote.txn, "a coordinator remembers each transaction that it began");
    if (!vote.yes) return decide(false, step);
    std::erase(yet_to_vote_, from);
    if (yet_to_vote_.empty()) decide(true, step);
  }

  void decide(bool commit, Step<Shard>& step) {
    const Transaction txn = *locked_by_;
    record(TxnDecided{txn, commit}, step);  // the commit point
    for (const NodeId other : others_) step.send(other, Decision{txn, commit});
    step.reply(request_, {commit ? Outcome::ok : Outcome::failed, 0, {}});
    step.cancel_timer(Timer::votes_missing);
  }

  // The other participants.

  void receive(NodeId from, const Prepare& prepare, Step<Shard>& step) {
    if (locked_by_ == prepare.txn || decisions_.contains(prepare.txn)) return;  // a duplicate
    if (locked_by_) {  // waiting for the lock could deadlock
      record(TxnDecided{prepare.txn, false}, step);
      return step.send(from, Vote{prepare.txn, false});
    }
    record(TxnPrepared{prepare.txn}, step);
    vote_yes(step);
  }

  // The vote is repeated until the coordinator answers it with the decision.
  void vote_yes(Step<Shard>& step) {
    step.send(locked_by_->coordinator, Vote{*locked_by_, true});
    step.set_timer(Timer::in_doubt, config_.timeout);
  }

  void receive(NodeId /*from*/, const Decision& decision, Step<Shard>& step) {
    if (locked_by_ != decision.txn) return;
    record(TxnDecided{decision.txn, decision.commit}, step);
    step.cancel_timer(Timer::in_doubt);
  }

  // Every change of the durable state is written to the journal, stated as a fact, and applied.
  void record(const auto& change, Step<Shard>& step) {
    step.persist(change);
    step.observe(change);
    apply(change);
  }
  void apply(const TxnPrepared& prepared) { locked_by_ = prepared.txn; }
  void apply(const TxnDecided& decided) {
    decisions_[decided.txn] = decided.commit;
    if (locked_by_ == decided.txn) locked_by_.reset();
  }

  Config config_;
  // Durable. A real system would forget a decision once all participants have acknowledged it.
  std::optional<Transaction> locked_by_;
  std::map<Transaction, bool> decisions_;
  // Volatile: the latest transaction that this node coordinates.
  RequestId request_;
  std::vector<NodeId> others_;
  std::vector<NodeId> yet_to_vote_;
};

const Register<Shard> registered;

// --- The check. It hears the facts of all nodes, and knows nothing else about the protocol. ------

class Atomicity final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<TxnBegun, TxnPrepared, TxnDecided>(this);
  }

  void on(const TxnBegun& f, const StatedFact&) { seen_[f.txn].participants = f.participants; }
  void on(const TxnPrepared& f, const StatedFact& heard) { seen_[f.txn].yes.insert(heard.node); }

  void on(const TxnDecided& f, const StatedFact& heard) {
    auto& [participants, yes, commit, abort] = seen_[f.txn];
    (f.commit ? commit : abort) = {heard.node, heard.event};
    if (commit.node && abort.node) {
      raise(heard, "split_decision",
            Sentence("{} committed {}, but {} aborted it", commit.node, f.txn, abort.node),
            {f.commit ? abort.event : commit.event});
    } else if (f.commit && yes.size() < participants) {
      raise(heard, "missing_votes",
            Sentence("{} committed {} with {} of {} votes", heard.node, f.txn, yes.size(),
                     participants));
    }
  }

  // Optional: lets budget.megabytes see a check that grows with the run.
  std::uint64_t bytes_held() const override { return seen_.size() * 256; }

 private:
  struct Witness {
    NodeId node;
    EventId event;
  };
  struct Seen {
    std::uint64_t participants = 0;
    std::set<NodeId> yes;
    Witness commit, abort;
  };
  std::map<Transaction, Seen> seen_;
};

const RegisterCheck<Atomicity> atomicity_check({
    .name = "atomicity",
    .summary = "All participants decide a transaction alike, and commit only if all voted yes.",
    .source = "Bernstein, Hadzilacos and Goodman 1987, section 7.3, AC1 to AC3",
});

// Tells the reader of a run how long the protocol blocked.
class DoubtNarrator final : public Narrator {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<TxnPrepared, TxnDecided>(this); }

  void on(const TxnPrepared& f, const StatedFact& heard) {
    since_.try_emplace({heard.node, f.txn}, heard.at);
  }
  void on(const TxnDecided& f, const StatedFact& heard) {
    const auto doubt = since_.extract({heard.node, f.txn});
    if (doubt) longest_ = std::max(longest_, {heard.at - doubt.mapped(), heard.node});
  }

  void tell(Findings& findings, Time ended) const override {
    auto longest = longest_;
    for (const auto& [key, since] : since_) longest = std::max(longest, {ended - since, key.first});
    if (!longest.second) return;
    findings
        .add("longest_in_doubt",
             {"{} was in doubt the longest, and held its lock for {}{}", longest.second,
              rounded(longest.first), longest == longest_ ? "" : " until the run ended"})
        .with("held_ns", longest.first)
        .with("released", longest == longest_);
  }

 private:
  std::map<std::pair<NodeId, Transaction>, Time> since_;
  std::pair<Duration, NodeId> longest_;
};

const RegisterNarrator<DoubtNarrator> doubt_narrator("doubt", {"two_phase_commit"});

}  // namespace ballast::two_phase_commit
