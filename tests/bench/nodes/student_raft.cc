// Raft with snapshots, as a course has it written from Figures 2 and 13 of the paper (Ongaro and
// Ousterhout 2014). Reads go through the log. A new leader appends no entry of its own.
#include <map>

#include "tests/bench/nodes/common.h"
#include "tests/bench/nodes/table.h"

namespace ballast::nodes::student_raft {

using Number = std::uint64_t;

struct Entry {
  Number term = 0;
  Request request;
  BALLAST_DESCRIBE(Entry, term, request);
};
struct Snapshot {
  Number index = 0, term = 0;
  Table table;
  BALLAST_DESCRIBE(Snapshot, index, term, table);
};
struct RequestVote {
  Number term = 0, last_index = 0, last_term = 0;
  BALLAST_DESCRIBE(RequestVote, term, last_index, last_term);
};
struct Vote {
  Number term = 0;
  bool granted = false;
  BALLAST_DESCRIBE(Vote, term, granted);
};
struct AppendEntries {
  Number term = 0, prev_index = 0, prev_term = 0, commit = 0;
  std::vector<Entry> entries;
  BALLAST_DESCRIBE(AppendEntries, term, prev_index, prev_term, commit, entries);
};
struct InstallSnapshot {
  Number term = 0;
  Snapshot snapshot;
  BALLAST_DESCRIBE(InstallSnapshot, term, snapshot);
};
struct AppendReply {
  Number term = 0;
  bool success = false;
  Number index = 0;  // the last entry that matches, or may match
  BALLAST_DESCRIBE(AppendReply, term, success, index);
};
struct TermAndVote {
  Number term = 0;
  NodeId voted_for;
  BALLAST_DESCRIBE(TermAndVote, term, voted_for);
};
struct Tail {  // replaces the log after an index
  Number after = 0;
  std::vector<Entry> entries;
  BALLAST_DESCRIBE(Tail, after, entries);
};
struct Compacted {
  TermAndVote vote;
  Snapshot snapshot;
  std::vector<Entry> log;
  BALLAST_DESCRIBE(Compacted, vote, snapshot, log);
};
BALLAST_ENUM(Role, follower, candidate, leader);
BALLAST_ENUM(Timer, election, heartbeat);
struct State {
  Role role = Role::follower;
  Number term = 0;
  NodeId voted_for;
  Number last_index = 0, commit = 0;
  BALLAST_DESCRIBE(State, role, term, voted_for, last_index, commit);
};

struct Config : AlgorithmConfig {
  MutantOption<struct BugTag> bug;
  Number snapshot_every = 40;
  Number batch = 16;
  Traits traits() const override { return {.inactivity_timeout = 300_ms}; }
  void vary(Stream& random, Duration) override {
    snapshot_every = draw_threshold(random, 1, 100);
    batch = draw_threshold(random, 1, 64);
  }
  static constexpr std::string_view name = "student_raft";
  static constexpr auto fields =
      Fields{field("bug", &Config::bug, "The planted mistake."),
             field("snapshot_every", &Config::snapshot_every, "In entries.").at_least(1),
             field("batch", &Config::batch, "The most entries in a message.").at_least(1)};
};

class Node : public WithMutants<Node> {
 public:
  static constexpr std::string_view name = "student_raft";
  static constexpr std::string_view summary = "Registers on a plain Raft with snapshots.";
  static constexpr std::array operations = {Operation::read, Operation::write, Operation::cas};
  using Config = student_raft::Config;
  using Message = std::variant<RequestVote, Vote, AppendEntries, InstallSnapshot, AppendReply>;
  using Record = std::variant<TermAndVote, Tail, Compacted>;
  using Timer = student_raft::Timer;
  enum Unhandled { on_write_error, on_connection_error };

  explicit Node(const Config& config) : config_(config) {}

  void on_recover(const Record& record) {
    if (const auto* vote = std::get_if<TermAndVote>(&record)) vote_ = *vote;
    if (const auto* tail = std::get_if<Tail>(&record)) replace(*tail);
    if (const auto* all = std::get_if<Compacted>(&record)) {
      vote_ = all->vote;
      log_ = all->log;
      restore(all->snapshot);
    }
  }

  void on_start(Step<Node>& step) { await_leader(step); }

  void on_request(const Request& request, Step<Node>& step) {
    if (role_ != Role::leader) return step.reply(request.id, redirect(leader_));
    for (Number i = commit_ + 1; i <= last_index(); ++i) {
      if (entry(i).request == request && entry(i).term == vote_.term) return;
    }
    write({last_index(), {{vote_.term, request}}}, step);
    for (const auto& [peer, progress] : peers_) {
      if (progress.next == last_index()) replicate(peer, step);
    }
    advance_commit(step);
  }

  void on_message(NodeId from, const Message& message, Step<Node>& step) {
    const Number term = std::visit([](const auto& each) { return each.term; }, message);
    if (term > vote_.term) {
      save({term, {}}, step);
      if (role_ == Role::leader) await_leader(step);
      role_ = Role::follower;
      leader_ = {};
    }
    std::visit([&](const auto& each) { handle(from, each, step); }, message);
  }

  void on_timer(Timer timer, Step<Node>& step) {
    if (timer == Timer::heartbeat) {
      if (role_ != Role::leader) return;
      for (const auto& [peer, progress] : peers_) replicate(peer, step);
      return step.set_timer(Timer::heartbeat, 50_ms);
    }
    role_ = Role::candidate;
    leader_ = {};
    votes_.clear();
    save({vote_.term + 1, step.self()}, step);
    await_leader(step);
    step.broadcast(RequestVote{vote_.term, last_index(), last_term()});
    handle(step.self(), Vote{vote_.term, true}, step);
  }

  State state() const { return {role_, vote_.term, vote_.voted_for, last_index(), commit_}; }

 protected:
  // A vote survives a crash.
  virtual TermAndVote durable(const TermAndVote& vote) const { return vote; }
  // A node that meets the leader of its term keeps its vote.
  virtual void step_down() { role_ = Role::follower; }
  // The snapshot stands for the last entry of an empty log.
  virtual Number last_term() const { return term_at(last_index()); }
  // Only entries of the leader's own term are committed by counting replicas.
  virtual bool may_commit(Number index) const { return term_at(index) == vote_.term; }
  // The entries behind those of the message may be left from another leader.
  virtual Number commit_limit(Number matched) const { return matched; }
  virtual Number acknowledged(Number matched) const { return matched; }
  // A reply of an earlier term is about an earlier log.
  virtual bool counts(const AppendReply& reply) const { return reply.term == vote_.term; }
  // A late snapshot must not take the node back.
  virtual bool is_news(const Snapshot& snapshot) const { return snapshot.index > commit_; }
  // A vote is good for one term.
  virtual bool is_current(const Vote& vote) const { return vote.term == vote_.term; }
  // The entries that a peer matched in an earlier term may have been overwritten since.
  virtual Number first_match(Number /*earlier*/) const { return 0; }
  // A message without new entries may be a late one, and must not shorten the log.
  virtual bool changes_log(const Tail& tail) const { return !tail.entries.empty(); }
  // The term of a snapshot is that of its last entry, not that of the node.
  virtual Number term_after(const Snapshot&) const { return vote_.term; }

  Number last_index() const { return snapshot_.index + log_.size(); }
  const Entry& entry(Number index) const { return log_.at(index - snapshot_.index - 1); }
  Number term_at(Number index) const {
    return index == snapshot_.index ? snapshot_.term : entry(index).term;
  }

  TermAndVote vote_;
  Snapshot snapshot_;
  std::vector<Entry> log_;  // after the snapshot

 private:
  struct Progress {
    Number next = 0, match = 0;
  };

  void handle(NodeId from, const RequestVote& m, Step<Node>& step) {
    const bool grants =
        m.term == vote_.term && (!vote_.voted_for || vote_.voted_for == from) &&
        std::pair(m.last_term, m.last_index) >= std::pair(last_term(), last_index());
    if (grants) {
      save({m.term, from}, step);
      await_leader(step);
    }
    step.send(from, Vote{vote_.term, grants});
  }

  void handle(NodeId from, const Vote& m, Step<Node>& step) {
    if (role_ != Role::candidate || !is_current(m) || !m.granted) return;
    add_once(votes_, from);
    if (votes_.size() < majority(step.members().size())) return;
    role_ = Role::leader;
    for (const NodeId peer : step.members()) {
      if (peer != step.self()) peers_[peer] = {last_index() + 1, first_match(peers_[peer].match)};
    }
    step.cancel_timer(Timer::election);
    on_timer(Timer::heartbeat, step);
  }

  void handle(NodeId from, const AppendEntries& m, Step<Node>& step) {
    if (!follows(from, m.term, step)) return;
    if (m.prev_index < snapshot_.index) return step.send(from, AppendReply{m.term, true, commit_});
    if (m.prev_index > last_index())
      return step.send(from, AppendReply{m.term, false, last_index()});
    if (term_at(m.prev_index) != m.prev_term)
      return step.send(from, AppendReply{m.term, false, std::min(commit_, m.prev_index - 1)});
    Number same = m.prev_index;
    auto next = m.entries.begin();
    for (; next != m.entries.end() && same < last_index() && term_at(same + 1) == next->term;
         ++next)
      ++same;
    if (const Tail tail{same, {next, m.entries.end()}}; changes_log(tail)) write(tail, step);
    const Number matched = m.prev_index + m.entries.size();
    step.send(from, AppendReply{m.term, true, acknowledged(matched)});
    commit(std::min(m.commit, commit_limit(matched)), step);
  }

  void handle(NodeId from, const InstallSnapshot& m, Step<Node>& step) {
    if (!follows(from, m.term, step)) return;
    if (is_news(m.snapshot)) {
      vote_.term = term_after(m.snapshot);
      compact(m.snapshot, step);
    }
    step.send(from, AppendReply{m.term, true, m.snapshot.index});
  }

  void handle(NodeId from, const AppendReply& m, Step<Node>& step) {
    if (role_ != Role::leader || !counts(m)) return;
    Progress& peer = peers_[from];
    const Number index = std::min(m.index, last_index());
    if (m.success) peer.match = std::max(peer.match, index);
    advance_commit(step);
    if (m.success ? index < peer.next : index + 1 >= peer.next) return;
    peer.next = index + 1;
    if (peer.next <= last_index()) replicate(from, step);
  }

  bool follows(NodeId leader, Number term, Step<Node>& step) {
    if (term < vote_.term) {
      step.send(leader, AppendReply{vote_.term, false, last_index()});
      return false;
    }
    step_down();
    leader_ = leader;
    await_leader(step);
    return true;
  }

  void replicate(NodeId peer, Step<Node>& step) {
    const Number prev = peers_[peer].next - 1;
    if (prev < snapshot_.index) return step.send(peer, InstallSnapshot{vote_.term, snapshot_});
    AppendEntries m{vote_.term, prev, term_at(prev), commit_, {}};
    for (Number i = prev + 1; i <= std::min(last_index(), prev + config_.batch); ++i)
      m.entries.push_back(entry(i));
    step.send(peer, std::move(m));
  }

  void advance_commit(Step<Node>& step) {
    std::vector<Number> matches{last_index()};
    for (const auto& [peer, progress] : peers_) matches.push_back(progress.match);
    std::ranges::sort(matches);
    const Number index = matches[(matches.size() - 1) / 2];
    if (index > commit_ && may_commit(index)) commit(index, step);
  }

  void commit(Number index, Step<Node>& step) {
    if (index <= commit_) return;
    while (commit_ < index) {
      const Request& request = entry(++commit_).request;
      const std::int64_t result = table_.execute(request);
      if (role_ == Role::leader) step.reply(request.id, ok(result));
    }
    if (commit_ >= snapshot_.index + config_.snapshot_every)
      compact({commit_, term_at(commit_), table_}, step);
  }

  void compact(const Snapshot& to, Step<Node>& step) {
    const bool fits =
        to.index >= snapshot_.index && to.index <= last_index() && term_at(to.index) == to.term;
    const Number dropped = fits ? to.index - snapshot_.index : log_.size();
    log_.erase(log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(dropped));
    restore(to);
    step.replace_journal(Compacted{durable(vote_), snapshot_, log_});
  }

  void restore(const Snapshot& snapshot) {
    snapshot_ = snapshot;
    table_ = snapshot.table;
    commit_ = snapshot.index;
  }
  void replace(const Tail& tail) {
    log_.resize(tail.after - snapshot_.index);
    log_.insert(log_.end(), tail.entries.begin(), tail.entries.end());
  }
  void write(const Tail& tail, Step<Node>& step) {
    replace(tail);
    step.persist(tail);
  }
  void save(const TermAndVote& vote, Step<Node>& step) { step.persist(durable(vote_ = vote)); }
  static void await_leader(Step<Node>& step) { step.set_timer(Timer::election, 150_ms, 300_ms); }

  Config config_;
  Role role_ = Role::follower;
  NodeId leader_;
  Number commit_ = 0;  // and applied
  Table table_;
  std::vector<NodeId> votes_;
  std::map<NodeId, Progress> peers_;
};

const Register<Node> registered;

// The mistakes.

struct ForgetsVote final : Mutant<ForgetsVote, Node> {
  using Mutant::Mutant;
  TermAndVote durable(const TermAndVote& vote) const override { return {vote.term, {}}; }
};
const RegisterMutant<ForgetsVote> forgets_vote("forgets_vote");

struct StepDownClearsVote final : Mutant<StepDownClearsVote, Node> {
  using Mutant::Mutant;
  void step_down() override {
    Node::step_down();
    vote_.voted_for = {};
  }
};
const RegisterMutant<StepDownClearsVote> step_down_clears_vote("step_down_clears_vote");

struct SnapshotHidesLastTerm final : Mutant<SnapshotHidesLastTerm, Node> {
  using Mutant::Mutant;
  Number last_term() const override { return log_.empty() ? 0 : log_.back().term; }
};
const RegisterMutant<SnapshotHidesLastTerm> snapshot_hides_last_term("snapshot_hides_last_term");

struct CommitsOldTerm final : Mutant<CommitsOldTerm, Node> {
  using Mutant::Mutant;
  bool may_commit(Number) const override { return true; }
};
const RegisterMutant<CommitsOldTerm> commits_old_term("commits_old_term");

struct CommitsOwnTail final : Mutant<CommitsOwnTail, Node> {
  using Mutant::Mutant;
  Number commit_limit(Number) const override { return last_index(); }
};
const RegisterMutant<CommitsOwnTail> commits_own_tail("commits_own_tail");

struct AcksOwnTail final : Mutant<AcksOwnTail, Node> {
  using Mutant::Mutant;
  Number acknowledged(Number) const override { return last_index(); }
};
const RegisterMutant<AcksOwnTail> acks_own_tail("acks_own_tail");

struct CountsOldReply final : Mutant<CountsOldReply, Node> {
  using Mutant::Mutant;
  bool counts(const AppendReply&) const override { return true; }
};
const RegisterMutant<CountsOldReply> counts_old_reply("counts_old_reply");

struct InstallsOldSnapshot final : Mutant<InstallsOldSnapshot, Node> {
  using Mutant::Mutant;
  bool is_news(const Snapshot&) const override { return true; }
};
const RegisterMutant<InstallsOldSnapshot> installs_old_snapshot("installs_old_snapshot");

// The mistakes that were held out.

struct CountsOldVote final : Mutant<CountsOldVote, Node> {
  using Mutant::Mutant;
  bool is_current(const Vote&) const override { return true; }
};
const RegisterMutant<CountsOldVote> counts_old_vote("counts_old_vote");

struct KeepsOldMatch final : Mutant<KeepsOldMatch, Node> {
  using Mutant::Mutant;
  Number first_match(Number earlier) const override { return earlier; }
};
const RegisterMutant<KeepsOldMatch> keeps_old_match("keeps_old_match");

struct LateAppendCutsLog final : Mutant<LateAppendCutsLog, Node> {
  using Mutant::Mutant;
  bool changes_log(const Tail& tail) const override {
    return Node::changes_log(tail) || tail.after < last_index();
  }
};
const RegisterMutant<LateAppendCutsLog> late_append_cuts_log("late_append_cuts_log");

struct SnapshotSetsTerm final : Mutant<SnapshotSetsTerm, Node> {
  using Mutant::Mutant;
  Number term_after(const Snapshot& snapshot) const override { return snapshot.term; }
};
const RegisterMutant<SnapshotSetsTerm> snapshot_sets_term("snapshot_sets_term");

}  // namespace ballast::nodes::student_raft
