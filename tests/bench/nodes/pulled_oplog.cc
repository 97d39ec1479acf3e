// A replica set like MongoDB's. A majority elects the primary for a term. Each secondary pulls the
// oplog from a sync source, which may be any member that is ahead of it, and rolls back what that
// source lacks. Positions travel up the chain of sources to the primary. Members execute entries at
// once, and keep a stable table for rollbacks. Reads go through the log.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::pulled_oplog {

using Number = std::uint64_t;
constexpr Duration heartbeat_interval = 50_ms;
constexpr Duration down_after = 150_ms;
constexpr DurationRange election_timeout = {300_ms, 500_ms};

struct OpTime {
  Number term = 0, index = 0;
  friend auto operator<=>(const OpTime&, const OpTime&) = default;
  BALLAST_DESCRIBE(OpTime, term, index);
};
struct Entry {
  Number term = 0;
  Request request;  // an empty one opens the term
  BALLAST_DESCRIBE(Entry, term, request);
};
struct Heartbeat {
  Number term = 0;
  bool is_primary = false;
  OpTime last, commit;
  BALLAST_DESCRIBE(Heartbeat, term, is_primary, last, commit);
};
struct Campaign {
  Number term = 0;
  OpTime last;
  BALLAST_DESCRIBE(Campaign, term, last);
};
struct Vote {
  Number term = 0;
  NodeId candidate;
  BALLAST_DESCRIBE(Vote, term, candidate);
};
struct Pull {
  OpTime after;
  BALLAST_DESCRIBE(Pull, after);
};
struct Batch {  // in the journal, it replaces the entries that follow `after`
  Number term = 0;
  OpTime after;
  std::vector<Entry> entries;
  BALLAST_DESCRIBE(Batch, term, after, entries);
};
struct Missing {  // the source lacks the entry that a Pull has named
  OpTime asked;
  std::vector<OpTime> ends;  // of each term in its oplog, the latest first
  BALLAST_DESCRIBE(Missing, asked, ends);
};
struct Position {
  NodeId member;
  Number term = 0;  // of that member
  OpTime last;
  Number hops = 0;
  BALLAST_DESCRIBE(Position, member, term, last, hops);
};
BALLAST_ENUM(Role, secondary, candidate, primary);
BALLAST_ENUM(Timer, election, heartbeat);
struct State {
  Role role = Role::secondary;
  Number term = 0;
  NodeId source;
  OpTime last;
  Number committed = 0;
  BALLAST_DESCRIBE(State, role, term, source, last, committed);
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Traits traits() const override { return {.inactivity_timeout = election_timeout.max}; }
  static constexpr std::string_view name = "pulled_oplog";
  static constexpr auto fields = Fields{field("bug", &Config::bug, "The planted mistake.")};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "pulled_oplog";
  static constexpr std::string_view summary = "Registers on a log that secondaries pull.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  using Config = pulled_oplog::Config;
  using Message = std::variant<Heartbeat, Campaign, Vote, Pull, Batch, Missing, Position>;
  using Record = std::variant<Vote, Batch>;
  using Timer = pulled_oplog::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config&) {}

  void on_recover(const Record& record) {
    if (const auto* vote = std::get_if<Vote>(&record)) vote_ = *vote;
    if (const auto* batch = std::get_if<Batch>(&record)) apply(*batch);
  }

  void on_start(Step<Node>& step) {
    for (const Entry& entry : log_) table_.execute(entry.request);
    step.set_timer(Timer::election, election_timeout);
    step.set_timer(Timer::heartbeat, heartbeat_interval);
  }

  void on_request(const Request& request, Step<Node>& step) {
    if (role_ != Role::primary) return step.reply(request.id, redirect(primary_));
    held_.push_back({log_.size() + 1, request.id, table_.execute(request)});
    write({vote_.term, last(), {{vote_.term, request}}}, step);
    advance(step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer timer, Step<Node>& step) {
    std::erase_if(up_, [&](const auto& member) {
      return step.monotonic() - member.second.heard >= down_after;
    });
    if (timer == Timer::heartbeat) {
      send_heartbeats(step);
      choose_source();
      return pull(step);
    }
    step.set_timer(Timer::election, election_timeout);
    if (role_ != Role::primary) return campaign(step);
    if (up_.size() + 1 < majority(step.members().size())) step_down(step);
  }

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the host calls it by name
  State state() const { return {role_, vote_.term, source_, last(), committed_}; }

 protected:
  // A secondary may go on pulling from the old primary after it has voted for the next one.
  virtual Number term_of(const Position& position) const { return position.term; }
  // A longer oplog of an earlier term is behind.
  virtual bool is_ahead(OpTime other) const { return other > last(); }
  // A source was ahead when it was chosen, but need not be so now.
  virtual bool justifies_rollback(OpTime source) const { return is_ahead(source); }
  // A source that is neither the primary nor ahead may never have anything new.
  virtual bool is_useful(const Heartbeat& source) const {
    return leads(source) || is_ahead(source.last);
  }
  // A commit point of another term may lie on another branch of the history.
  virtual bool is_on_branch(OpTime commit) const { return commit.term == last().term; }
  // A rollback restores the sessions together with the data.
  virtual Table restored(const Table& stable) const { return stable; }
  // A vote leaves the node when it is durable.
  virtual void send_vote(Step<Node>& step) const { step.send(vote_.candidate, vote_); }
  // A primary that steps down cannot know what becomes of the entries that are not committed.
  virtual void abandon(std::vector<HeldReply>& held, Step<Node>&) const { held.clear(); }

  OpTime last() const { return at(log_.size()); }

  Vote vote_;  // the current term, and the vote in it, if any

 private:
  struct Member {
    Time heard;
    Heartbeat said;
  };

  void handle(NodeId from, const Heartbeat& m, Step<Node>& step) {
    learn_term(m.term, step);
    up_[from] = {step.monotonic(), m};
    if (role_ == Role::primary) return;
    if (is_on_branch(m.commit)) commit(m.commit.index);
    if (leads(m)) {
      role_ = Role::secondary;
      primary_ = from;
      step.set_timer(Timer::election, election_timeout);
    }
    const NodeId before = source_;
    choose_source();
    if (source_ != before) pull(step);
  }

  void handle(NodeId from, const Campaign& m, Step<Node>& step) {
    learn_term(m.term, step);
    if (m.term < vote_.term || m.last < last() || vote_.candidate) return;
    vote_.candidate = from;
    step.persist(vote_);
    send_vote(step);
    step.set_timer(Timer::election, election_timeout);
  }

  void handle(NodeId from, const Vote& m, Step<Node>& step) {
    if (role_ != Role::candidate || m.term != vote_.term) return;
    add_once(voters_, from);
    if (voters_.size() < majority(step.members().size())) return;
    role_ = Role::primary;
    source_ = {};
    positions_.clear();
    write({vote_.term, last(), {{vote_.term, {}}}}, step);
    send_heartbeats(step);
    step.set_timer(Timer::election, election_timeout);
  }

  void handle(NodeId from, const Pull& m, Step<Node>& step) {
    pulls_[from] = m.after;
    answer_pulls(step);
  }

  void handle(NodeId, const Batch& m, Step<Node>& step) {
    learn_term(m.term, step);
    if (role_ == Role::primary || m.after != last()) return;
    for (const Entry& entry : m.entries) table_.execute(entry.request);
    write(m, step);
    pull(step);
  }

  // Rolls back to the last entry that both oplogs have.
  void handle(NodeId, const Missing& m, Step<Node>& step) {
    if (role_ == Role::primary || m.asked != last()) return;
    if (!justifies_rollback(m.ends.front())) return;
    Number common = log_.size();
    const auto covers = [&](OpTime end) {
      return end.term == at(common).term && end.index >= common;
    };
    while (!std::ranges::any_of(m.ends, covers)) --common;
    committed_ = std::min(committed_, common);  // only a mistake rolls back that far
    write({vote_.term, at(common), {}}, step);
    table_ = restored(stable_);
    for (Number i = committed_; i < common; ++i) table_.execute(log_[i].request);
    pull(step);
  }

  void handle(NodeId, const Position& m, Step<Node>& step) {
    learn_term(term_of(m), step);
    if (source_ && m.hops + 2 < step.members().size())
      step.send(source_, Position{m.member, m.term, m.last, m.hops + 1});
    if (role_ != Role::primary || m.last.term != vote_.term) return;
    positions_[m.member] = std::max(positions_[m.member], m.last.index);
    advance(step);
  }

  void learn_term(Number term, Step<Node>& step) {
    if (term <= vote_.term) return;
    vote_ = {term, {}};
    step.persist(vote_);
    step_down(step);
  }

  void step_down(Step<Node>& step) {
    role_ = Role::secondary;
    primary_ = {};
    abandon(held_, step);
  }

  void campaign(Step<Node>& step) {
    role_ = Role::candidate;
    primary_ = {};
    vote_ = {vote_.term + 1, step.self()};
    voters_ = {step.self()};
    step.persist(vote_);
    step.broadcast(Campaign{vote_.term, last()});
  }

  void send_heartbeats(Step<Node>& step) const {
    step.broadcast(Heartbeat{vote_.term, role_ == Role::primary, last(), at(committed_)});
    step.set_timer(Timer::heartbeat, heartbeat_interval);
  }

  // Prefers the primary, and keeps a source that is up until there is a better one.
  void choose_source() {
    if (role_ == Role::primary) return;
    if (!up_.contains(source_)) source_ = {};
    if (source_ && is_useful(up_[source_].said)) return;
    for (const auto& [node, member] : up_) {
      if (!is_ahead(member.said.last)) continue;
      source_ = node;
      if (leads(member.said)) return;
    }
  }

  void pull(Step<Node>& step) const {
    if (!source_) return;
    step.send(source_, Position{step.self(), vote_.term, last(), 0});
    step.send(source_, Pull{last()});
  }

  // A pull at the end of the oplog waits for the next entry.
  void answer_pulls(Step<Node>& step) {
    for (const auto& [node, after] : std::exchange(pulls_, {})) {
      if (after == last()) {
        pulls_[node] = after;
      } else if (after.index < log_.size() && after == at(after.index)) {
        const auto first = log_.begin() + static_cast<std::ptrdiff_t>(after.index);
        step.send(node, Batch{vote_.term, after, {first, log_.end()}});
      } else {
        std::vector<OpTime> ends = {last()};
        for (Number index = log_.size(); index-- > 0;) {
          if (at(index).term != ends.back().term) ends.push_back(at(index));
        }
        step.send(node, Missing{after, std::move(ends)});
      }
    }
  }

  // Only positions within the primary's own term count.
  void advance(Step<Node>& step) {
    positions_[step.self()] = log_.size();
    std::vector<Number> indexes;
    for (const NodeId member : step.members()) indexes.push_back(positions_[member]);
    std::ranges::sort(indexes, std::greater{});
    commit(indexes[majority(indexes.size()) - 1]);
    reply_up_to(committed_, held_, step);
  }

  void commit(Number index) {
    while (committed_ < std::min(index, log_.size())) stable_.execute(log_[committed_++].request);
  }

  void write(const Batch& batch, Step<Node>& step) {
    step.persist(batch);
    apply(batch);
    answer_pulls(step);
  }

  void apply(const Batch& batch) {
    log_.resize(batch.after.index);
    log_.insert(log_.end(), batch.entries.begin(), batch.entries.end());
  }

  OpTime at(Number index) const { return {index == 0 ? 0 : log_[index - 1].term, index}; }
  bool leads(const Heartbeat& said) const { return said.is_primary && said.term == vote_.term; }

  Role role_ = Role::secondary;
  NodeId primary_;
  NodeId source_;
  std::vector<Entry> log_;
  Number committed_ = 0;
  Table table_;   // after the whole oplog
  Table stable_;  // after the committed entries
  std::map<NodeId, Member> up_;
  std::map<NodeId, OpTime> pulls_;  // that wait
  // As a candidate or the primary.
  std::vector<NodeId> voters_;
  std::map<NodeId, Number> positions_;
  std::vector<HeldReply> held_;
};

const Register<Node> registered;

// The mistakes.

struct PositionLacksTerm final : Mutant<PositionLacksTerm, Node> {
  using Mutant::Mutant;
  Number term_of(const Position&) const override { return 0; }
};
const RegisterMutant<PositionLacksTerm> position_lacks_term("position_lacks_term");

struct SyncsFromOlderTerm final : Mutant<SyncsFromOlderTerm, Node> {
  using Mutant::Mutant;
  bool is_ahead(OpTime other) const override { return other.index > last().index; }
};
const RegisterMutant<SyncsFromOlderTerm> syncs_from_older_term("syncs_from_older_term");

struct RollsBackToAnySource final : Mutant<RollsBackToAnySource, Node> {
  using Mutant::Mutant;
  bool justifies_rollback(OpTime) const override { return true; }
};
const RegisterMutant<RollsBackToAnySource> rolls_back_to_any_source("rolls_back_to_any_source");

struct KeepsIdleSource final : Mutant<KeepsIdleSource, Node> {
  using Mutant::Mutant;
  bool is_useful(const Heartbeat&) const override { return true; }
};
const RegisterMutant<KeepsIdleSource> keeps_idle_source("keeps_idle_source");

struct CommitsStaleBranch final : Mutant<CommitsStaleBranch, Node> {
  using Mutant::Mutant;
  bool is_on_branch(OpTime) const override { return true; }
};
const RegisterMutant<CommitsStaleBranch> commits_stale_branch("commits_stale_branch");

struct RollbackLosesSessions final : Mutant<RollbackLosesSessions, Node> {
  using Mutant::Mutant;
  Table restored(const Table& stable) const override { return {stable.cells, {}}; }
};
const RegisterMutant<RollbackLosesSessions> rollback_loses_sessions("rollback_loses_sessions");

struct VotesBeforeFlush final : Mutant<VotesBeforeFlush, Node> {
  using Mutant::Mutant;
  void send_vote(Step<Node>& step) const override { step.send_ahead(vote_.candidate, vote_); }
};
const RegisterMutant<VotesBeforeFlush> votes_before_flush("votes_before_flush");

struct StepDownMeansSuccess final : Mutant<StepDownMeansSuccess, Node> {
  using Mutant::Mutant;
  void abandon(std::vector<HeldReply>& held, Step<Node>& step) const override {
    reply_up_to(last().index, held, step);
  }
};
const RegisterMutant<StepDownMeansSuccess> step_down_means_success("step_down_means_success");

}  // namespace ballast::nodes::pulled_oplog
