// Cluster membership changes: one server at a time (dissertation 4.1), by joint consensus (4.3),
// and learners (4.2.1).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"

namespace ballast {

using raft::Configuration;
using raft::Entry;
using raft::Goal;
using raft::Leader;

// --- The current configuration -----------------------------------------------------------------

Configuration Raft::configuration_at(LogIndex index) const {
  Configuration found = base_configuration_;
  for (const Change& change : changes_) {
    if (change.index <= index) found = change.configuration;
  }
  return found;
}

// 4.1: "the new configuration takes effect on each server as soon as it is added to that server's
// log".
void Raft::configure(LogIndex index, const Entry& entry) {
  if (raft::is_configuration(entry)) changes_.push_back({index, raft::configuration_of(entry)});
}

// 4.1: "in this case, a server must be prepared to fall back to the previous configuration in its
// log".
void Raft::forget_changes_after(LogIndex last_kept) {
  while (!changes_.empty() && changes_.back().index > last_kept) changes_.pop_back();
}

void Raft::observe_configuration(Step<Raft>& step) const {
  const Configuration& c = configuration();
  observe_with_answers(Reconfigured{configured_at(), c.voters, c.outgoing, c.learners}, step);
}

// --- Quorums -----------------------------------------------------------------------------------

raft::Tally raft::tally(std::uint64_t voters, Supporters supporters,
                        std::span<const NodeId> members) {
  if (voters == 0) return {members.size(), supporters.count};
  Tally counted;
  for (const NodeId member : members) {
    counted.voters += Configuration::has(voters, member);
    counted.in_favour += Configuration::has(voters & supporters.set, member);
  }
  return counted;
}

// Both phases need more than half of the voters. Learners do not count (4.2.1), and a leader that
// is removing itself "does not count itself in majorities" (4.2.2).
bool Raft::has_majority(Phase, std::uint64_t voters, raft::Supporters supporters,
                        const Step<Raft>& step) const {
  const raft::Tally counted = raft::tally(voters, supporters, step.members());
  return counted.in_favour >= majority(counted.voters);
}

bool Raft::is_quorum(Phase phase, const Step<Raft>& step,
                     const std::vector<bool>& by_position) const {
  return is_quorum(phase, step, [&](std::size_t i) { return bool{by_position[i]}; });
}

// Sends a request to all other voters, once this node's term and vote are durable.
void Raft::ask_voters(const Message& message, Step<Raft>& step) const {
  if (configuration().voters == 0) {
    step.broadcast(message);
    return;
  }
  for (const NodeId member : step.members()) {
    if (member != step.self() && configuration().is_voter(member)) step.send(member, message);
  }
}

// --- Changes -----------------------------------------------------------------------------------

void Raft::change_configuration(const Request& request, Leader& leader, Step<Raft>& step) {
  const auto refuse = [&] { step.reply(request.id, Response{Outcome::failed, 0, {}}); };
  const std::optional<Configuration> next =
      configuration_after(request.command, leader, step.members());
  if (!next || leader.transfer.target || endangers_quorum(*next, leader, step)) {
    refuse();
  } else if (*next == configuration() && configured_at() <= commit_index_) {
    step.reply(request.id, Response{Outcome::ok, 0, {}});  // a retry of a finished change
  } else if (is_changing()) {
    step.reach(Goal::change_refused_overlap);
    refuse();
  } else if (!has_committed_in_term(leader)) {
    step.reach(Goal::change_refused_own_commit);
    refuse();
  } else {
    propose(Entry{term_, raft::to_request(request.id, *next)}, leader, step);
  }
}

// Not in the paper: etcd's strict reconfiguration check. etcd watches its connections; here a
// member is connected if it has answered within an election timeout.
bool Raft::endangers_quorum(const Configuration& next, const Leader& leader,
                            const Step<Raft>& step) const {
  constexpr Duration steady_after{5'000'000'000};
  const Time now = step.monotonic();
  bool adds = false;
  std::size_t voters = 0, steady = 0, removed = 0;
  for (std::size_t i = 0; i < leader.contacts.size(); ++i) {
    const NodeId member = step.members()[i];
    if (!configuration().is_voter(member)) {
      adds |= Configuration::has((next.voters | next.learners) & ~configuration().learners, member);
      continue;
    }
    const Leader::Contact& contact = leader.contacts[i];
    const bool is_self = member == step.self();
    const bool is_live =
        is_self || (contact.has_answered && now - contact.latest <= config_.election_timeout.min);
    ++voters;
    steady += is_self || (is_live && now - contact.since >= steady_after);
    removed += is_live && !Configuration::has(next.voters, member);
  }
  return (adds && steady < voters) ||
         (removed > 0 && steady < removed + majority(voters - removed));
}

// 4.1: "a leader may not begin a new change until the previous one has been committed". Majorities
// of configurations that are two changes apart need not intersect.
bool Raft::is_changing() const {
  return configured_at() > commit_index_ || configuration().is_joint();
}

// Ongaro, "bug in single-server membership changes", raft-dev 2015: "a leader may not append a
// new configuration entry until it has committed an entry from its current term".
bool Raft::has_committed_in_term(const Leader& leader) const {
  return commit_index_ >= leader.noop_index;
}

// The configuration that a command leads to, or nothing if the change is not possible. The key of
// the command is an Administration, and its value a node or a set of nodes
// (sim/protocol/request.h).
std::optional<Configuration> Raft::configuration_after(const Command& command, const Leader& leader,
                                                       std::span<const NodeId> members) const {
  if (members.back().value > Configuration::most) return std::nullopt;
  // Only majority quorums support membership changes.
  if (!std::holds_alternative<quorum::Majority>(config_.quorums)) return std::nullopt;
  if (command.key >= enumerators(Administration{}).size()) return std::nullopt;
  std::uint64_t everybody = 0;
  for (const NodeId node : members) everybody |= std::uint64_t{1} << (node.value - 1);
  Configuration next = configuration();
  if (next.voters == 0) next.voters = everybody;
  const bool names_set = command.key == static_cast<std::uint64_t>(Administration::set_voters);
  const auto number = static_cast<std::uint64_t>(command.value);
  if (!names_set && (number == 0 || number > Configuration::most)) return std::nullopt;
  const std::uint64_t set = names_set ? number : std::uint64_t{1} << (number - 1);
  if (set == 0 || (set & ~everybody) != 0) return std::nullopt;
  switch (static_cast<Administration>(command.key)) {
    case Administration::add_learner:
      if ((next.voters & set) != 0) return std::nullopt;
      next.learners |= set;
      return next;
    case Administration::add_voter: {
      // 4.2.1: a server that is far behind would leave the group unable to commit. Not in the
      // paper, which times rounds of replication: here the server may lack one message of entries.
      const NodeId node{static_cast<std::uint32_t>(number)};
      const LogIndex match = leader.progress[position_of(node, members)].match_index;
      const bool behind = match.value + config_.max_batch < log_.last_index().value;
      if (behind && (next.voters & set) == 0) return std::nullopt;
      next.voters |= set;
      next.learners &= ~set;
      return next;
    }
    case Administration::remove:
      next.voters &= ~set;
      next.learners &= ~set;
      return next.voters == 0 ? std::nullopt : std::optional(next);
    case Administration::set_voters:
      if (next.voters == set && !next.is_joint()) return next;
      // 4.3: an arbitrary change passes through the joint configuration C_old,new.
      next.outgoing = next.voters;
      next.voters = set;
      next.learners &= ~set;
      return next;
    case Administration::transfer_leadership:
    case Administration::disable:
    case Administration::enable:
      break;
  }
  return std::nullopt;
}

// Continues a change after its entry is committed. 4.3: "once C_old,new has been committed, ... it
// is now safe for the leader to create a log entry describing C_new". 4.2.2: a leader that is not
// in C_new "steps down once C_new is committed".
void Raft::finish_change(Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || configured_at() > commit_index_) return;
  Configuration next = configuration();
  if (next.is_joint()) {
    // If a snapshot has replaced the entry, the request is unknown and gets no reply.
    RequestId asked;
    if (configured_at() > log_.base_index()) {
      const Entry& joint = log_[configured_at()];
      if (joint.term != term_) step.reach(Goal::joint_left_by_another_leader);
      asked = joint.request->id;
    }
    next.outgoing = 0;
    propose(Entry{term_, raft::to_request(asked, next)}, *leader, step);
    return;
  }
  if (configured_at()) step.reach(Goal::change_committed);
  if (configuration().is_voter(step.self())) return;
  step.reach(Goal::leader_removed);
  become_follower(term_, step);
}

}  // namespace ballast
