// Cluster membership changes: one server at a time (dissertation 4.1), by joint consensus (4.3),
// and learners (4.2.1).
#include <algorithm>
#include <bit>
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
// log". The previous change is committed, or no leader would have begun this one. With the rules of
// etcd, that keeps any two nodes that can win an election within one change of each other.
void Raft::configure(LogIndex index, const Entry& entry) {
  if (!raft::is_configuration(entry)) return;
  applied_change_ = std::max(applied_change_, configured_at());
  changes_.push_back({index, raft::configuration_of(entry)});
}

// 4.1: "in this case, a server must be prepared to fall back to the previous configuration in its
// log".
void Raft::forget_changes_after(LogIndex last_kept) {
  while (!changes_.empty() && changes_.back().index > last_kept) changes_.pop_back();
}

void Raft::observe_configuration(Step<Raft>& step) const {
  const Configuration& c = configuration();
  const Change* change = change_in_force();
  observe_with_messages(Reconfigured{change != nullptr ? change->index : LogIndex{}, c.voters,
                                     c.outgoing, c.learners},
                        step);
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

// A new command goes through the log even if it asks for the present members. A deposed leader
// would otherwise confirm the vote of a node that its successor has removed.
void Raft::change_configuration(const Request& request, Leader& leader, Step<Raft>& step) {
  if (const auto why = why_no_change_of_members(request.command, step.members(), config_.quorums);
      !why.empty())
    return step.refuse(request.id, why);
  abort_catch_up_if_removed(request.command, leader, step);
  const Configuration next = configuration_after(request.command, step.members());
  if (const auto why = why_refused(request.command, next, leader, step); !why.empty()) {
    step.refuse(request.id, why);
  } else if (next == configuration() && was_last_change(request.id)) {
    step.reply(request.id, Response{Outcome::ok, 0, {}});  // a retry of a finished change
  } else if (is_changing()) {
    step.reach(Goal::change_refused_overlap);
    step.refuse(request.id, "another change of members is under way");
  } else if (!has_committed_in_term(leader)) {
    step.reach(Goal::change_refused_own_commit);
    step.refuse(request.id, "it has not yet committed an entry of its term");
  } else if (must_catch_up(request, leader, step)) {
    begin_catch_up(request, leader, step);
  } else {
    propose(Entry{term_, raft::to_request(request.id, next)}, leader, step);
  }
}

// Returns an empty text if nothing speaks against the change itself.
std::string_view Raft::why_refused(const Command& command, const Configuration& next,
                                   const Leader& leader, const Step<Raft>& step) const {
  if (next.voters == 0) return "no voter would be left";
  if ((next.voters & next.learners) != 0) return "the node is a voter; remove it first";
  if (leader.transfer.target) return "a transfer of the leadership is under way";
  if (config_.has_rules_of_etcd()) {
    if (const auto why = why_etcd_refuses(command, next, leader, step); !why.empty()) return why;
  }
  if (endangers_quorum(next, leader, step))
    return "unhealthy cluster: too few voters have been connected for 5 s (strict_reconfig)";
  return {};
}

// Not in the paper: ValidateConfigurationChange and isLearnerReady of etcd 3.4 to 3.6, in its
// words. Unlike the dissertation, etcd adds a voter at once, even if that node has never run.
std::string_view Raft::why_etcd_refuses(const Command& command, const Configuration& next,
                                        const Leader& leader, const Step<Raft>& step) const {
  constexpr Ratio ready_share{9, 10};
  const auto what = static_cast<Administration>(command.key);
  if (what == Administration::set_voters) return "etcd changes one member at a time";
  const NodeId node{static_cast<std::uint32_t>(command.value)};
  const Configuration& present = configuration();
  if (what == Administration::remove) return present.is_member(node) ? "" : "member not found";
  if (present.is_voter(node) || next == present) return "the member exists already";
  if (std::popcount(next.learners) > 1) return "too many learner members in cluster";
  const LogIndex match = leader.progress[position_of(node, step.members())].match_index;
  if (present.is_member(node) && match.value < ready_share.of(log_.last_index().value))
    return "can only promote a learner member which is in sync with leader";
  return {};
}

// etcd's HealthInterval.
constexpr Duration steady_after{5'000'000'000};

// Even if its leader dies, a node that has a connection hears from somebody within an election
// timeout.
void Raft::note_reconnection(Step<Raft>& step) {
  const Time now = step.monotonic();
  const Moment last = std::exchange(last_message_, {now, term_});
  if (last.term != Term{} && now - last.at > config_.election_timeout.max + config_.heartbeat)
    reconnection_ = {now, last.term};
}

// The leader of the term in which the node went away has noticed that by itself.
void Raft::tell_of_reconnection(NodeId leader, Step<Raft>& step) const {
  if (!reconnection_ || reconnection_->term >= term_) return;
  const Duration ago = step.monotonic() - reconnection_->at;
  if (ago < steady_after) step.send(leader, raft::Reconnected{term_, ago});
}

void Raft::receive(NodeId from, const raft::Reconnected& notice, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->contacts.empty()) return;
  Time& since = leader->contacts[position_of(from, step.members())].since;
  since = std::max(since, step.monotonic() - std::clamp(notice.ago, Duration{}, steady_after));
}

// Not in the paper: etcd's strict reconfiguration check. etcd watches its connections; here a
// member is connected if it has answered within an election timeout, over a connection that
// is still open.
bool Raft::endangers_quorum(const Configuration& next, const Leader& leader,
                            const Step<Raft>& step) const {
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
        is_self || (contact.has_answered && step.connect_time(contact.connection) &&
                    now - contact.latest <= config_.election_timeout.min);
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

// Whether the latest configuration is committed, and the log still shows that this request made it.
bool Raft::was_last_change(const RequestId& request) const {
  const LogIndex index = configured_at();
  return log_.base_index() < index && index <= commit_index_ && log_[index].request->id == request;
}

// Ongaro, "bug in single-server membership changes", raft-dev 2015: "a leader may not append a
// new configuration entry until it has committed an entry from its current term".
bool Raft::has_committed_in_term(const Leader& leader) const {
  return commit_index_ >= leader.noop_index;
}

// The configuration that a command leads to, if the leader accepts it. The key of the command is an
// Administration, and its value a node or a set of nodes (sim/protocol/request.h).
Configuration Raft::configuration_after(const Command& command,
                                        std::span<const NodeId> members) const {
  Configuration next = configuration();
  if (next.voters == 0) {
    for (const NodeId node : members) next.voters |= Configuration::bit(node);
  }
  const std::uint64_t named = nodes_named_by(command);
  switch (static_cast<Administration>(command.key)) {
    case Administration::add_learner:
      next.learners |= named;
      return next;
    case Administration::add_voter:
      next.voters |= named;
      break;
    case Administration::remove:
      next.voters &= ~named;
      break;
    default:
      // 4.3: an arbitrary change passes through the joint configuration C_old,new.
      if (next.voters != named || next.is_joint())
        next.outgoing = std::exchange(next.voters, named);
  }
  next.learners &= ~named;
  return next;
}

// --- 4.2.1: catching up new servers ------------------------------------------------------------

// A new voter that is far behind would leave the group unable to commit. A learner that lacks no
// more than a message of entries needs no rounds.
bool Raft::must_catch_up(const Request& request, const Leader& leader,
                         const Step<Raft>& step) const {
  const NodeId node{static_cast<std::uint32_t>(request.command.value)};
  if (static_cast<Administration>(request.command.key) != Administration::add_voter ||
      config_.has_rules_of_etcd() || configuration().is_voter(node))
    return false;
  const std::optional<Leader::CatchUp>& catch_up = leader.catch_up;
  if (catch_up && catch_up->is_complete && catch_up->node == node) return false;
  if (!configuration().is_member(node)) return true;
  const LogIndex match = leader.progress[position_of(node, step.members())].match_index;
  return match.value + config_.commands_per_batch(step.value_size()) < log_.last_index().value;
}

// The leader replicates to the new server in rounds. A round ends when the server has the entries
// that the leader had at its start.
void Raft::begin_catch_up(const Request& request, Leader& leader, Step<Raft>& step) {
  if (leader.catch_up) {
    if (leader.catch_up->request != request)
      step.refuse(request.id, "a new voter is still catching up");
    return;
  }
  const NodeId node{static_cast<std::uint32_t>(request.command.value)};
  leader.catch_up = {request, node, log_.last_index(), step.monotonic(), step.monotonic()};
  send_heartbeat(node, leader.progress[position_of(node, step.members())], step);
}

// A round that takes less than an election timeout leaves too little to cause an outage, so the
// leader then adds the server. It gives up a server that is silent, or too slow ever to get there.
void Raft::continue_catch_up(Step<Raft>& step) {
  constexpr std::uint32_t max_rounds = 10;
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !leader->catch_up) return;
  Leader::CatchUp& catch_up = *leader->catch_up;
  const Time now = step.monotonic();
  const auto abort = [&](std::string_view why) {
    step.refuse(catch_up.request.id, why);
    leader->catch_up.reset();
  };
  if (leader->progress[position_of(catch_up.node, step.members())].match_index <
      catch_up.round_end) {
    if (now - catch_up.heard_at > config_.election_timeout.max)
      abort("the new voter does not answer");
  } else if (now - catch_up.round_began_at < config_.election_timeout.min) {
    catch_up.is_complete = true;
    change_configuration(Request(catch_up.request), *leader, step);
    if (auto* still = std::get_if<Leader>(&role_)) still->catch_up.reset();
  } else if (++catch_up.rounds == max_rounds) {
    abort("the new voter is too slow to catch up");
  } else {
    catch_up.round_end = log_.last_index();
    catch_up.round_began_at = now;
  }
}

// The node would otherwise become a voter after its removal.
void Raft::abort_catch_up_if_removed(const Command& command, Leader& leader, Step<Raft>& step) {
  if (!leader.catch_up || command.value != leader.catch_up->node.value ||
      static_cast<Administration>(command.key) != Administration::remove)
    return;
  step.refuse(leader.catch_up->request.id, "the new voter was removed while it caught up");
  leader.catch_up.reset();
}

// --- The end of a change -----------------------------------------------------------------------

// Not in the paper: in etcd, a node uses a configuration only once it has applied its entry. So the
// old voters commit a change, and a group that has lost its quorum cannot repair itself.
void Raft::apply_configuration(LogIndex index, Step<Raft>& step) {
  if (!config_.has_rules_of_etcd() || index <= applied_change_) return;
  applied_change_ = index;
  step.persist(raft::ChangeApplied{index});
  observe_configuration(step);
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
  if (configuration().is_voter(step.self())) {
    // A configuration that has only now come into force may have a smaller quorum.
    if (config_.has_rules_of_etcd()) advance_commit(*leader, step);
    return;
  }
  step.reach(Goal::leader_removed);
  // The followers would otherwise go on counting this node as a voter.
  if (config_.has_rules_of_etcd()) send_heartbeats(*leader, step);
  become_follower(term_, step);
}

}  // namespace ballast
