// Recovery of stuck instances (4.7), with the corrections that epaxos.h lists.
#include <algorithm>
#include <cstddef>
#include <utility>

#include "algorithms/consensus/epaxos/epaxos.h"

namespace ballast {

using epaxos::Conflict;
using epaxos::FastQuorum;
using epaxos::PreAccepting;
using epaxos::Preparing;
using epaxos::Validating;

namespace {

// Limits the concurrent recoveries for each owner: a long outage leaves many stuck instances.
constexpr std::size_t max_recovered_at_once = 64;

// The number of scans for which an instance is left to an owner that still sends messages. If the
// owner is late because of overload, a recovery makes that worse.
constexpr std::uint64_t scans_left_to_owner = 8;

// The conflicts in `now` that are also in `before`.
std::vector<Conflict> remaining(const std::vector<Conflict>& before,
                                const std::vector<Conflict>& now) {
  std::vector<Conflict> left;
  for (const Conflict& conflict : now) {
    const bool was_there = std::any_of(before.begin(), before.end(), [&](const Conflict& old) {
      return old.instance == conflict.instance;
    });
    if (was_there) left.push_back(conflict);
  }
  return left;
}

}  // namespace

// --- When to recover ---------------------------------------------------------------------------

// An instance that this replica has never seen needs recovery too: commands may depend on it.
bool Epaxos::may_need_recovery(const Instance& instance) const {
  const auto* known = cells_.find(instance);
  return known == nullptr || known->entry.status != Status::committed;
}

// Runs at each recovery timeout, and recovers instances that stayed uncommitted for enough scans.
void Epaxos::scan_for_stuck(Step_& step) {
  std::vector<Instance> now;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    std::size_t found = 0;
    for (std::uint64_t number = committed_[i] + 1;
         number <= highest_[i] && found < max_recovered_at_once; ++number) {
      const Instance instance{members_[i], number};
      if (!may_need_recovery(instance)) continue;
      now.push_back(instance);
      ++found;
    }
  }
  std::map<Instance, std::uint64_t> before;
  before.swap(stuck_);
  for (const Instance& instance : now) {
    if (leading_.contains(instance)) continue;  // this replica is working on it
    const auto known = before.find(instance);
    const std::uint64_t scans = known == before.end() ? 0 : known->second + 1;
    if (scans > scans_before_recovery(instance)) {
      recover(instance, step);
    } else {
      stuck_[instance] = scans;
    }
  }
  heard_.assign(members_.size(), false);
}

// Backs off so that recoveries do not preempt each other for ever. The wait doubles with each
// ballot, and grows with this replica's distance from the owner in the list of members.
std::uint64_t Epaxos::scans_before_recovery(const Instance& instance) const {
  const std::size_t owner = member(instance.replica);
  const auto* known = cells_.find(instance);
  const std::uint64_t round = known == nullptr ? 0 : highest_ballot(*known).round;
  if (round == 0) return heard_[owner] ? scans_left_to_owner : 0;
  const std::size_t distance = (member(self_) + members_.size() - owner) % members_.size();
  return (std::uint64_t{1} << std::min<std::uint64_t>(round, 10)) + distance;
}

// --- Prepare -----------------------------------------------------------------------------------

// "Increment ballot number to epoch.(b + 1).Q (where epoch.b.R is the highest ballot number Q is
// aware of in instance L.i), send Prepare ... to all replicas (including self)".
void Epaxos::recover(const Instance& instance, Step_& step) {
  Entry& entry = cell(instance).entry;
  Preparing stage;
  stage.replies[self_] = reported_entry(entry);
  const Ballot ballot{highest_ballot(cell(instance)).round + 1, self_};
  join(instance, ballot, step);
  write(instance, step);
  lead(instance, {ballot, std::move(stage)});
  step.broadcast(epaxos::Prepare{instance, ballot});
  choose(instance, step);
}

void Epaxos::receive(NodeId from, const epaxos::Prepare& asked, Step_& step) {
  Entry& entry = cell(asked.instance).entry;
  if (entry.status == Status::committed) return send_commit(from, asked.instance, step);
  const Entry reported = reported_entry(entry);
  const Ballot before = entry.ballot;
  if (!join(asked.instance, asked.ballot, step)) return refuse(from, asked.instance, step);
  if (before != entry.ballot) persist_promise(asked.instance, step);
  step.send(from, epaxos::PrepareOk{asked.instance, asked.ballot, reported});
}

// The promise to ignore lower ballots must survive a crash.
void Epaxos::persist_promise(const Instance& instance, Step_& step) { write(instance, step); }

// S20: a PrepareOk reports the ballot of the last vote separately from the highest ballot joined.
epaxos::Entry Epaxos::reported_entry(const Entry& entry) const { return entry; }

void Epaxos::receive(NodeId from, const epaxos::PrepareOk& answer, Step_& step) {
  Leading* led = leading(answer.instance, answer.ballot);
  if (led == nullptr) return;
  if (auto* preparing = std::get_if<Preparing>(&led->stage)) {
    preparing->replies[from] = answer.entry;
    return choose(answer.instance, step);
  }
  // During validation, a late reply may settle whether the fast path was taken.
  auto* validating = std::get_if<Validating>(&led->stage);
  if (validating == nullptr || !validating->replies.try_emplace(from, answer.entry).second) return;
  const Entry& late = answer.entry;
  if (late.status == Status::accepted) {
    accept(answer.instance, answer.ballot, late.no_op ? std::nullopt : late.request,
           late.attributes, late.initial, step);
  } else if (from == answer.instance.replica) {
    pre_accept_again(answer.instance, Entry(cell(answer.instance).entry), step);
  }
}

// --- Choosing the value ------------------------------------------------------------------------

// Acts once a majority has answered Prepare. A replica that has committed answers with Commit.
void Epaxos::choose(const Instance& instance, Step_& step) {
  const Leading& led = leading_.at(instance);
  const std::map<NodeId, Entry> replies = std::get<Preparing>(led.stage).replies;
  if (replies.size() < majority(members_.size())) return;
  const Entry* accepted = nullptr;
  for (const auto& [sender, entry] : replies) {
    if (entry.status != Status::accepted) continue;
    if (accepted == nullptr || supersedes(entry, *accepted)) accepted = &entry;
  }
  if (accepted == nullptr) return choose_unaccepted(instance, replies, step);
  step.reach(Goal::accepted_recovered);
  accept_again(instance, *accepted, step);
}

// 4.7, line 29: only the value accepted in the highest ballot may have been committed.
bool Epaxos::supersedes(const Entry& a, const Entry& b) const { return a.voted > b.voted; }

// Runs phase 2 with exactly the command and the attributes that were accepted before.
void Epaxos::accept_again(const Instance& instance, const Entry& accepted, Step_& step) {
  accept(instance, leading_.at(instance).ballot, accepted.no_op ? std::nullopt : accepted.request,
         accepted.attributes, accepted.initial, step);
}

// No reply holds an accepted value, so only the fast path can have committed the instance.
void Epaxos::choose_unaccepted(const Instance& instance, const std::map<NodeId, Entry>& replies,
                               Step_& step) {
  const Entry* known = nullptr;
  const Entry* as_proposed = nullptr;
  std::size_t support = 0;
  for (const auto& [sender, entry] : replies) {
    if (entry.request) known = &entry;
    if (!entry.is_as_proposed()) continue;
    as_proposed = &entry;
    ++support;
  }
  if (known == nullptr) return accept_no_op(instance, step);
  if (as_proposed == nullptr || !may_have_taken_fast_path(instance, replies, support)) {
    return pre_accept_again(instance, Entry(*known), step);
  }
  if (needs_validation(support)) return validate(instance, Entry(*as_proposed), support, step);
  step.reach(Goal::fast_path_recovered);
  accept(instance, leading_.at(instance).ballot, as_proposed->request, as_proposed->initial,
         as_proposed->initial, step);
}

void Epaxos::accept_no_op(const Instance& instance, Step_& step) {
  step.reach(Goal::no_op_accepted);
  Attributes nothing;
  nothing.deps = epaxos::Deps(members_.size());
  accept(instance, leading_.at(instance).ballot, std::nullopt, nothing, nothing, step);
}

// `support` of the replies have pre-accepted the command unchanged. After a fast path, all but e
// replicas have.
bool Epaxos::may_have_taken_fast_path(const Instance& instance,
                                      const std::map<NodeId, Entry>& replies,
                                      std::size_t support) const {
  // A command leader that sent PrepareOk has not committed, and no longer will in ballot 0.
  if (replies.contains(instance.replica)) return false;
  return support + missing_from(config_.fast_quorum, members_.size()) >= replies.size();
}

// If the supporters and the command leader are a majority, every interfering command meets one of
// them, so the initial attributes are safe. A smaller group may have missed a conflict.
bool Epaxos::needs_validation(std::size_t support) const {
  return support + 1 < majority(members_.size());
}

// --- Phase 1 again -----------------------------------------------------------------------------

// "If there is at least one tuple (γ, seq, deps, pre-accepted): start Phase 1 (at line 2) for γ at
// L.i, avoiding fast path". The phase starts from the command leader's initial attributes, because
// validations of other commands may have relied on them.
void Epaxos::pre_accept_again(const Instance& instance, const Entry& known, Step_& step) {
  step.reach(Goal::phase_1_again);
  const Ballot ballot = leading_.at(instance).ballot;
  Entry& entry = cell(instance).entry;
  entry.request = known.request;
  entry.initial = known.initial;
  entry.status = Status::pre_accepted;
  entry.voted = ballot;
  entry.attributes = with_dependencies(instance, *known.request, &known.initial);
  index_command(instance);
  write(instance, step);
  PreAccepting stage;
  stage.answers.add(self_);
  stage.merged = entry.attributes;
  lead(instance, {ballot, std::move(stage)});
  step.broadcast(epaxos::PreAccept{instance, ballot, *entry.request, entry.initial});
  count_pre_accepts(instance, step);
}

// --- Validation (RGS) --------------------------------------------------------------------------

// Asks the recovery quorum for conflicts. Each replica also records the command, so that no later
// interfering command can miss it.
void Epaxos::validate(const Instance& instance, const Entry& known, std::uint64_t support,
                      Step_& step) {
  Leading& led = leading_.at(instance);
  Validating stage;
  stage.replies = std::get<Preparing>(led.stage).replies;
  for (const auto& [sender, entry] : stage.replies) stage.quorum.push_back(sender);
  stage.support = support;
  Entry& entry = cell(instance).entry;
  entry.request = known.request;
  entry.initial = known.initial;
  entry.support = support;
  index_command(instance);
  write(instance, step);
  stage.conflicts[self_] = conflicts_of(instance, *entry.request, entry.initial);
  const epaxos::Validate asked{instance, led.ballot, *entry.request, entry.initial, support};
  for (const NodeId other : stage.quorum) {
    if (other != self_) step.send(other, asked);
  }
  led.stage = std::move(stage);
  weigh_conflicts(instance, step);
}

void Epaxos::receive(NodeId from, const epaxos::Validate& asked, Step_& step) {
  Entry& entry = cell(asked.instance).entry;
  if (entry.status == Status::committed) return send_commit(from, asked.instance, step);
  if (asked.ballot < entry.ballot) return refuse(from, asked.instance, step);
  if (entry.ballot != asked.ballot) return;
  const bool is_news = !entry.request || entry.support != asked.support;
  entry.request = asked.request;
  entry.initial = asked.initial;
  entry.support = asked.support;
  index_command(asked.instance);
  if (is_news) write(asked.instance, step);
  step.send(from, epaxos::ValidateOk{asked.instance, asked.ballot,
                                     conflicts_of(asked.instance, asked.request, asked.initial)});
}

// Finds the interfering commands that neither are dependencies of this one nor depend on it. Such a
// command may rule out the fast path. An uncommitted command keeps at least its initial
// dependencies.
std::vector<Conflict> Epaxos::conflicts_of(const Instance& instance, const Request& request,
                                           const Attributes& attributes) const {
  std::vector<Conflict> found;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    for (const Instance& later : cells_.after({members_[i], attributes.on(i)})) {
      const Entry& other = cells_.at(later).entry;
      if (later == instance || !other.request || !interfere(request, *other.request)) continue;
      const bool is_committed = other.status == Status::committed;
      if (is_committed && other.no_op) continue;
      if (is_dependency(instance, is_committed ? other.attributes : other.initial)) continue;
      found.push_back({later, is_committed, other.support});
    }
  }
  return found;
}

void Epaxos::receive(NodeId from, const epaxos::ValidateOk& answer, Step_& step) {
  Leading* led = leading(answer.instance, answer.ballot);
  auto* stage = led == nullptr ? nullptr : std::get_if<Validating>(&led->stage);
  if (stage == nullptr) return;
  const auto [known, is_new] = stage->conflicts.try_emplace(from, answer.conflicts);
  // Conflicts that appear after the first reply do not count: they will depend on this command.
  if (!is_new) known->second = remaining(known->second, answer.conflicts);
  weigh_conflicts(answer.instance, step);
}

// Without conflicts, the initial attributes are safe to commit. The fast path was not taken if a
// conflicting command
//   - is committed, or
//   - belongs to a replica that must have been in the fast quorum, or
//   - was pre-accepted unchanged by enough replicas to meet every fast quorum.
// Otherwise recovery waits until the conflicting commands are committed.
void Epaxos::weigh_conflicts(const Instance& instance, Step_& step) {
  const Leading& led = leading_.at(instance);
  const auto& stage = std::get<Validating>(led.stage);
  if (stage.conflicts.size() < stage.quorum.size()) return;
  const std::size_t n = members_.size();
  const std::size_t missing = missing_from(config_.fast_quorum, n);
  const bool all_others_needed = stage.support + missing == stage.quorum.size();
  bool interferes = false;
  bool refused = false;
  for (const auto& [sender, conflicts] : stage.conflicts) {
    for (const Conflict& conflict : conflicts) {
      interferes = true;
      const bool was_asked = std::find(stage.quorum.begin(), stage.quorum.end(),
                                       conflict.instance.replica) != stage.quorum.end();
      refused = refused || conflict.committed || (all_others_needed && !was_asked) ||
                conflict.support + missing > stage.quorum.size();
    }
  }
  const Entry known = cell(instance).entry;
  if (refused) {
    step.reach(Goal::validation_refused);
    return pre_accept_again(instance, known, step);
  }
  if (interferes) return step.reach(Goal::validation_waited);
  step.reach(Goal::validated);
  accept(instance, led.ballot, known.request, known.initial, known.initial, step);
}

}  // namespace ballast
