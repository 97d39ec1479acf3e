// The commit protocol (4.3.1) and command interference (4.2).
#include "algorithms/consensus/epaxos/epaxos.h"

#include <algorithm>
#include <utility>

namespace ballast {

using epaxos::Accepting;
using epaxos::Deps;
using epaxos::PreAccepting;

namespace {

ValueDigest command_of(const std::optional<Request>& request) {
  return request ? ValueDigest{digest(*request)} : ValueDigest{};
}

void raise(epaxos::Attributes& latest, std::size_t member, std::uint64_t number,
           std::uint64_t seq) {
  latest.deps.grow_to(member + 1);
  latest.deps.raise(member, number);
  latest.seq = std::max(latest.seq, seq);
}

}  // namespace

// --- Options -----------------------------------------------------------------------------------

std::string epaxos::Config::problem() const {
  if (resend_interval < recovery_timeout.min) return {};
  return "resend_interval must be shorter than every recovery_timeout, or a single lost message "
         "starts a recovery";
}

std::vector<TimeoutOption> epaxos::Config::timeouts(const Peers& peers) const {
  std::vector<TimeoutOption> all{{"recovery_timeout", recovery_timeout.min}};
  // A repeated message goes to all, so a thrifty replica needs a whole round trip before it.
  const std::size_t count = peers.members().size();
  if (thrifty || count - missing_from(fast_quorum, count) > majority(count)) {
    all.push_back({.option = "resend_interval",
                   .shortest_wait = resend_interval,
                   .awaits_stragglers = !thrifty});
  }
  return all;
}

// The timeouts range from short enough to recover instances that are merely slow, to so long that
// recovery is rare. They stay above a few round trips: below that, every instance would be
// recovered as a no-op and proposed again.
void epaxos::Config::vary(Stream& random, Duration round_trip) {
  const auto least = static_cast<std::uint64_t>(std::max<std::int64_t>(5'000'000, round_trip.ns));
  const std::uint64_t resend = log_uniform(random, least, 4 * least);
  resend_interval.ns = static_cast<std::int64_t>(resend);
  const std::uint64_t shortest = log_uniform(random, 3 * resend, 24 * resend);
  recovery_timeout.min.ns = static_cast<std::int64_t>(shortest);
  recovery_timeout.max.ns = static_cast<std::int64_t>(log_uniform(random, shortest, 3 * shortest));
  if (random.below(4) == 0) fast_quorum = FastQuorum::simple;
  vary_flow(random);
  if (random.below(8) == 0) thrifty = true;
}

// --- Start-up and dispatch ---------------------------------------------------------------------

Epaxos::Epaxos(const Config& config) : config_(config), machine_(config.machine) {}

void Epaxos::on_recover(const Record& record) {
  const epaxos::Known& known = std::get<epaxos::Known>(record);
  cells_[known.instance].entry = known.entry;
}

void Epaxos::on_start(Step_& step) {
  self_ = step.self();
  members_.assign(step.members().begin(), step.members().end());
  highest_.assign(members_.size(), 0);
  committed_.assign(members_.size(), 0);
  executed_.assign(members_.size(), 0);
  heard_.assign(members_.size(), false);
  rows_.assign(members_.size(), {std::vector<std::uint64_t>(members_.size())});
  std::vector<Instance> committed;
  for (const NodeId owner : members_) {
    for (const Instance& instance : cells_.after({owner, 0})) {
      Cell& known = cell(instance);
      known.stated = known.entry.ballot;
      index_command(instance);
      if (known.entry.status == Status::committed) committed.push_back(instance);
    }
  }
  committed_count_ = committed.size();
  execute_ready(std::move(committed), step);
  step.set_timer(Timer::resend, config_.resend_interval);
  step.set_timer(Timer::recovery, config_.recovery_timeout);
}

void Epaxos::on_message(NodeId from, const Message& message, Step_& step) {
  heard_[member(from)] = true;
  std::visit([&](const auto& m) { receive(from, m, step); }, message);
  propose_waiting(step);
}

void Epaxos::on_timer(Timer timer, Step_& step) {
  switch (timer) {
    case Timer::resend:
      resend(step);
      ask_again(step);
      propose_waiting(step);
      return step.set_timer(Timer::resend, config_.resend_interval);
    case Timer::recovery:
      scan_for_stuck(step);
      return step.set_timer(Timer::recovery, config_.recovery_timeout);
  }
}

Epaxos::State Epaxos::state() const {
  State shown;
  shown.own = highest_.empty() ? 0 : highest_[member(self_)];
  shown.known = cells_.size();
  shown.committed = committed_count_;
  shown.executed = executed_count_;
  shown.leading = leading_.size();
  shown.preparing = recovering_;
  for (const Row& row : rows_) shown.blocked += row.waiting.size();
  return shown;
}

// --- Instances and ballots ---------------------------------------------------------------------

Epaxos::Cell& Epaxos::cell(const Instance& instance) {
  std::uint64_t& highest = highest_[member(instance.replica)];
  highest = std::max(highest, instance.number);
  return cells_[instance];
}

// The leader's state for this instance; null unless this replica leads it in `ballot`.
Epaxos::Leading* Epaxos::leading(const Instance& instance, const Ballot& ballot) {
  const auto found = leading_.find(instance);
  return found == leading_.end() || found->second.ballot != ballot ? nullptr : &found->second;
}

void Epaxos::lead(const Instance& instance, Leading how) {
  Leading& led = leading_[instance];
  recovering_ -= led.ballot != Ballot{} ? 1 : 0;
  led = std::move(how);
  recovering_ += led.ballot != Ballot{} ? 1 : 0;
}

void Epaxos::stop_leading(const Instance& instance) {
  const auto led = leading_.find(instance);
  if (led == leading_.end()) return;
  recovering_ -= led->second.ballot != Ballot{} ? 1 : 0;
  leading_.erase(led);
}

// Joins `ballot`, or returns false if the replica has joined a higher one. The caller persists the
// entry.
bool Epaxos::join(const Instance& instance, const Ballot& ballot, Step_& step) {
  Entry& entry = cell(instance).entry;
  if (ballot < entry.ballot) return false;
  if (ballot == entry.ballot) return true;
  entry.ballot = ballot;
  stuck_.erase(instance);  // a recovery is in progress
  abandon_lower_ballot(instance, step);
  return true;
}

// Joining a ballot is a promise to commit nothing in lower ones, not even on the fast path (RGS).
void Epaxos::abandon_lower_ballot(const Instance& instance, Step_& step) {
  if (!leading_.contains(instance)) return;
  step.reach(Goal::ballot_overtaken);
  stop_leading(instance);
}

void Epaxos::write(const Instance& instance, Step_& step) {
  step.persist(epaxos::Known{instance, cells_.at(instance).entry});
  state_ballot(instance, step);
}

// States BallotJoined if the ballot has changed. The fact must follow the record that backs it.
void Epaxos::state_ballot(const Instance& instance, Step_& step) {
  Cell& known = cells_[instance];
  if (known.stated == known.entry.ballot) return;
  known.stated = known.entry.ballot;
  step.observe(BallotJoined{instance, known.stated});
}

void Epaxos::send_commit(NodeId to, const Instance& instance, Step_& step) {
  const Entry& entry = cell(instance).entry;
  send(to,
       epaxos::Commit{instance, entry.voted, entry.no_op ? std::nullopt : entry.request,
                      entry.attributes},
       step);
}

void Epaxos::refuse(NodeId to, const Instance& instance, Step_& step) {
  step.send(to, epaxos::Nack{instance, cell(instance).entry.ballot});
}

// A refused leader yields to the higher ballot. It may recover the instance after a timeout.
void Epaxos::receive(NodeId /*from*/, const epaxos::Nack& nack, Step_& step) {
  Cell& known = cell(nack.instance);
  known.refused_by = std::max(known.refused_by, nack.ballot);
  const auto led = leading_.find(nack.instance);
  if (led == leading_.end() || nack.ballot <= led->second.ballot) return;
  step.reach(Goal::ballot_overtaken);
  stop_leading(nack.instance);
}

// --- Interference ------------------------------------------------------------------------------

// 4.2: "Two commands interfere if there exists a sequence of commands such that the serial
// execution of it with the one before the other is not equivalent to the opposite order". Two reads
// do not.
bool Epaxos::interfere(const Request& a, const Request& b) const {
  const bool share_session = session_of(a.id) == session_of(b.id);
  const bool share_key = a.command.key == b.command.key;
  return (share_key || share_session) && !(reads(a) && reads(b));
}

// Indexes the command of this instance, so that later interfering commands depend on it.
void Epaxos::index_command(const Instance& instance) {
  const Entry& entry = cells_.at(instance).entry;
  if (!entry.request) return;
  const bool is_read = reads(*entry.request);
  const std::size_t owner = member(instance.replica);
  for (Latest* latest :
       {&by_key_[entry.request->command.key], &by_session_[session_of(entry.request->id)]}) {
    raise(latest->all, owner, instance.number, entry.attributes.seq);
    if (!is_read) raise(latest->changes, owner, instance.number, entry.attributes.seq);
  }
}

// 4.3.1: deps "is the list of all instances that contain commands that interfere", seq is "larger
// than the seq of all interfering commands in deps". The command leader passes no `initial`. Other
// replicas extend `initial`, but add none of the leader's own instances: the leader knew those.
epaxos::Attributes Epaxos::with_dependencies(const Instance& instance, const Request& request,
                                             const Attributes* initial) const {
  Attributes found = initial == nullptr ? Attributes{{}, 1} : *initial;
  found.deps.grow_to(members_.size());
  const std::size_t own = member(instance.replica);
  const auto add = [&](const Latest& latest) {
    const Attributes& interfering = reads(request) ? latest.changes : latest.all;
    for (std::size_t i = 0; i < members_.size(); ++i) {
      if (initial != nullptr && i == own) continue;
      found.deps.raise(i, interfering.on(i));
    }
    found.seq = std::max(found.seq, interfering.seq + 1);
  };
  if (const Latest* of_key = by_key_.find(request.command.key)) add(*of_key);
  if (const Latest* of_session = session_conflicts(request)) add(*of_session);
  return found;
}

// The latest instances that interfere with this request through the client table; null if none.
const Epaxos::Latest* Epaxos::session_conflicts(const Request& request) const {
  return by_session_.find(session_of(request.id));
}

// --- Phase 1: establish ordering attributes ----------------------------------------------------

void Epaxos::on_request(const Request& request, Step_& step) {
  if (!admit(request, step)) return;
  step.observe(Proposed{command_of(request)});
  waiting_.push(request);
  propose_waiting(step);
}

// Notes that the client waits here. Returns false for a retry, which is answered from the client
// table, or later when the original is executed.
bool Epaxos::admit(const Request& request, Step_& step) {
  if (answered_again(machine_, request, Goal::retry_answered_from_session, step)) return false;
  std::uint64_t& asked = asked_[session_of(request.id)];
  if (asked >= request.id.sequence) return false;
  asked = request.id.sequence;
  if (!is_under_way(request)) return true;
  step.reach(Goal::retry_left_to_others);
  return false;
}

// Whether some replica has already proposed this request. If every replica proposed retries again,
// a group that cannot commit for a while would pile up many copies of each request.
bool Epaxos::is_under_way(const Request& request) const {
  const Latest* latest = by_session_.find(session_of(request.id));
  if (latest == nullptr) return false;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const auto* known = cells_.find({members_[i], latest->all.on(i)});
    if (known == nullptr || known->entry.no_op) continue;
    if (known->entry.request && known->entry.request->id == request.id) return true;
  }
  return false;
}

void Epaxos::propose(const Request& request, Step_& step) {
  const Instance instance{self_, highest_[member(self_)] + 1};
  Entry& entry = cell(instance).entry;
  entry.request = request;
  entry.status = Status::pre_accepted;
  entry.initial = with_dependencies(instance, request, nullptr);
  entry.attributes = entry.initial;
  index_command(instance);
  write(instance, step);
  PreAccepting stage;
  stage.answers.add(self_);
  stage.merged = entry.initial;
  stage.unchanged = 1;
  lead(instance, {Ballot{}, std::move(stage)});
  ask_quorum(epaxos::PreAccept{instance, Ballot{}, request, entry.initial}, step);
  count_pre_accepts(instance, step);
}

void Epaxos::receive(NodeId from, const epaxos::PreAccept& asked, Step_& step) {
  Entry& entry = cell(asked.instance).entry;
  if (entry.status == Status::committed) return send_commit(from, asked.instance, step);
  if (!join(asked.instance, asked.ballot, step)) return refuse(from, asked.instance, step);
  const bool is_first = asked.ballot == Ballot{};
  if (is_first && entry.status == Status::accepted) return;
  Attributes found = entry.attributes;
  const bool is_known = entry.status == Status::pre_accepted && entry.voted == asked.ballot;
  // A repeated PreAccept gets the same answer, because only the recorded attributes are a vote.
  if (is_first ? entry.status == Status::unknown : !is_known) {
    entry.request = asked.request;
    entry.initial = asked.initial;
    found = with_dependencies(asked.instance, asked.request, &asked.initial);
    if (entry.status != Status::accepted) {
      entry.status = Status::pre_accepted;
      entry.voted = asked.ballot;
      entry.attributes = found;
    }
    index_command(asked.instance);
    persist_pre_accept(asked.instance, step);
  }
  send(from, epaxos::PreAcceptOk{asked.instance, asked.ballot, std::move(found)}, step);
}

// Two interfering commands may meet at this replica only, so the first must survive a crash.
void Epaxos::persist_pre_accept(const Instance& instance, Step_& step) { write(instance, step); }

void Epaxos::receive(NodeId from, const epaxos::PreAcceptOk& answer, Step_& step) {
  Leading* led = leading(answer.instance, answer.ballot);
  auto* stage = led == nullptr ? nullptr : std::get_if<PreAccepting>(&led->stage);
  if (stage == nullptr || !stage->answers.add(from)) return;
  stage->merged.merge(answer.attributes);
  stage->unchanged += answer.attributes == cell(answer.instance).entry.initial;
  count_pre_accepts(answer.instance, step);
}

std::size_t Epaxos::fast_quorum() const {
  return members_.size() - missing_from(config_.fast_quorum, members_.size());
}

// 4.3.1, line 11: the fast path needs a fast quorum of replies with the same deps and seq.
bool Epaxos::has_fast_quorum(const PreAccepting& stage) const {
  return stage.unchanged >= fast_quorum();
}

// 4.3.1, line 16: the slow path uses the union of all deps and the largest seq.
epaxos::Attributes Epaxos::slow_path_attributes(const Instance& instance) const {
  return std::get<PreAccepting>(leading_.at(instance).stage).merged;
}

// Commits on the fast path, takes the slow path, or waits for more replies. Recovery (4.7) never
// uses the fast path: later recoveries do not look for one in its ballot.
void Epaxos::count_pre_accepts(const Instance& instance, Step_& step) {
  const Leading& led = leading_.at(instance);
  const auto& stage = std::get<PreAccepting>(led.stage);
  const Entry& entry = cell(instance).entry;
  const std::size_t answers = stage.answers.from.size();
  const std::size_t enough = majority(members_.size());
  const Ballot ballot = led.ballot;
  note_quorum(stage);
  if (ballot == Ballot{} && has_fast_quorum(stage)) {
    step.reach(Goal::fast_path);
    return commit(instance, ballot, entry.request, Attributes(entry.initial), step);
  }
  const bool gives_up_fast_path =
      ballot != Ballot{} || stage.unchanged < answers || stage.is_late();
  if (answers < enough || !gives_up_fast_path) return;
  if (ballot == Ballot{}) {
    step.reach(stage.unchanged < answers ? Goal::slow_path : Goal::fast_quorum_given_up);
  }
  accept(instance, ballot, entry.request, slow_path_attributes(instance), Attributes(entry.initial),
         step);
}

// --- Phase 2: Paxos-Accept ---------------------------------------------------------------------

void Epaxos::accept(const Instance& instance, const Ballot& ballot,
                    const std::optional<Request>& request, const Attributes& attributes,
                    const Attributes& initial, Step_& step) {
  ask_quorum(epaxos::Accept{instance, ballot, request, attributes, initial}, step);
  vote(instance, ballot, request, attributes, initial, step);
  Accepting stage;
  stage.answers.add(self_);
  lead(instance, {ballot, std::move(stage)});
  count_accepts(instance, step);
}

void Epaxos::vote(const Instance& instance, const Ballot& ballot,
                  const std::optional<Request>& request, const Attributes& attributes,
                  const Attributes& initial, Step_& step) {
  Entry& entry = cell(instance).entry;
  entry.voted = ballot;
  entry.status = Status::accepted;
  entry.no_op = !request.has_value();
  if (request) entry.request = request;
  entry.attributes = attributes;
  if (request) entry.initial = initial;  // conflicts_of() needs these, also without a PreAccept
  index_command(instance);
  write(instance, step);
  step.observe(InstanceAccepted{instance, ballot, command_of(request), digest(attributes)});
}

// 4.7: a replica accepts nothing in a ballot below the one that it has joined.
bool Epaxos::join_to_accept(const epaxos::Accept& asked, Step_& step) {
  return join(asked.instance, asked.ballot, step);
}

void Epaxos::receive(NodeId from, const epaxos::Accept& asked, Step_& step) {
  if (cell(asked.instance).entry.status == Status::committed) {
    return send_commit(from, asked.instance, step);
  }
  if (!join_to_accept(asked, step)) return refuse(from, asked.instance, step);
  // A repeated Accept needs no second write.
  const Entry& entry = cell(asked.instance).entry;
  if (entry.status != Status::accepted || entry.voted != asked.ballot) {
    vote(asked.instance, asked.ballot, asked.request, asked.attributes, asked.initial, step);
  }
  send(from, epaxos::AcceptOk{asked.instance, asked.ballot}, step);
}

void Epaxos::receive(NodeId from, const epaxos::AcceptOk& answer, Step_& step) {
  Leading* led = leading(answer.instance, answer.ballot);
  auto* stage = led == nullptr ? nullptr : std::get_if<Accepting>(&led->stage);
  if (stage == nullptr) return;
  add_acceptor(*stage, from);
  count_accepts(answer.instance, step);
}

// A replica counts once, however often its AcceptOk arrives.
void Epaxos::add_acceptor(Accepting& stage, NodeId acceptor) { stage.answers.add(acceptor); }

void Epaxos::count_accepts(const Instance& instance, Step_& step) {
  const auto& stage = std::get<Accepting>(leading_.at(instance).stage);
  if (stage.answers.from.size() < majority(members_.size())) return;
  const Entry& entry = cell(instance).entry;
  commit(instance, entry.voted, entry.no_op ? std::nullopt : entry.request,
         Attributes(entry.attributes), step);
}

// --- Commit ------------------------------------------------------------------------------------

// The leader persists its commit: recovery rules out the fast path if the leader reports none.
void Epaxos::commit(const Instance& instance, const Ballot& ballot,
                    const std::optional<Request>& request, const Attributes& attributes,
                    Step_& step) {
  broadcast(epaxos::Commit{instance, ballot, request, attributes}, step);
  mark_committed(instance, ballot, request, attributes);
  write(instance, step);
  act_on_commit(instance, step);
}

void Epaxos::receive(NodeId /*from*/, const epaxos::Commit& commit, Step_& step) {
  if (cell(commit.instance).entry.status == Status::committed) return;
  mark_committed(commit.instance, commit.ballot, commit.request, commit.attributes);
  write(commit.instance, step);
  act_on_commit(commit.instance, step);
}

void Epaxos::mark_committed(const Instance& instance, const Ballot& ballot,
                            const std::optional<Request>& request, const Attributes& attributes) {
  Entry& entry = cell(instance).entry;
  entry.voted = ballot;
  entry.status = Status::committed;
  entry.no_op = !request.has_value();
  if (request) entry.request = request;
  entry.attributes = attributes;
  ++committed_count_;
  stop_leading(instance);
  for (std::size_t i = 0; i < members_.size(); ++i) {
    highest_[i] = std::max(highest_[i], attributes.on(i));
  }
  index_command(instance);
}

void Epaxos::act_on_commit(const Instance& instance, Step_& step) {
  const Entry& entry = cells_.at(instance).entry;
  const ValueDigest command = entry.no_op ? ValueDigest{} : command_of(entry.request);
  step.observe(InstanceCommitted{instance, entry.voted, command, digest(entry.attributes)});
  execute_ready({instance}, step);
  // If recovery has replaced a command with a no-op and its client waits here, propose it again.
  if (!entry.no_op || !entry.request) return;
  const Request lost = *entry.request;
  const auto* asked = asked_.find(session_of(lost.id));
  if (asked == nullptr || *asked != lost.id.sequence || is_under_way(lost)) return;
  step.reach(Goal::proposed_again);
  propose(lost, step);
}

}  // namespace ballast
