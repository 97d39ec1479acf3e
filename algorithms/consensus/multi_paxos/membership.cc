// Membership changes: "the set of servers that execute instance i + alpha of the consensus
// algorithm" is "specified by the state after execution of the ith state machine command" (Lamport
// 2001, section 3). Alpha is the window.
#include <algorithm>
#include <bit>
#include <utility>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"
#include "algorithms/consensus/replica.h"

namespace ballast::multi_paxos {

namespace {

constexpr std::uint64_t bit_of(NodeId node) { return std::uint64_t{1} << (node.value - 1); }

std::uint64_t set_of(std::span<const NodeId> nodes) {
  std::uint64_t set = 0;
  for (const NodeId node : nodes) set |= bit_of(node);
  return set;
}

}  // namespace

void MultiPaxos::start_configurations(Step<MultiPaxos>& step) {
  if (configurations_.empty() && config_.voters > 0) {
    const std::size_t first = std::min<std::size_t>(config_.voters, step.members().size());
    ensure(step.members()[first - 1].value <= Configuration::most,
           "multi_paxos: voters are among the first 63 nodes");
    configurations_.push_back({Slot{}, set_of(step.members().first(first))});
  }
  // A checkpoint may hold an expired configuration. Its voters may be gone, and waiting for them
  // would block every election.
  drop_old_configurations();
  for (const Configuration& each : configurations_) {
    step.observe(VotersChanged{each.from, each.voters});
  }
}

// Drops the configurations whose slots have all been executed.
void MultiPaxos::drop_old_configurations() {
  while (configurations_.size() > 1 && configurations_[1].from <= executed_.next()) {
    configurations_.erase(configurations_.begin());
  }
}

void MultiPaxos::install_configurations(std::vector<Configuration> known, Step<MultiPaxos>& step) {
  if (known == configurations_) return;
  configurations_ = std::move(known);
  for (const Configuration& each : configurations_) {
    step.observe(VotersChanged{each.from, each.voters});
  }
}

// Returns an empty text if the command is valid.
std::string_view MultiPaxos::why_invalid(const Command& command,
                                         std::span<const NodeId> members) const {
  if (const auto why = why_no_change_of_members(command, members, config_.quorums); !why.empty())
    return why;
  if (static_cast<Administration>(command.key) == Administration::add_learner)
    return "all members learn anyway";
  return voters_after(command, members) == 0 ? "no voter would be left" : "";
}

std::uint64_t MultiPaxos::voters_after(const Command& command,
                                       std::span<const NodeId> members) const {
  const std::uint64_t voters =
      configurations_.empty() ? set_of(members) : configurations_.back().voters;
  const std::uint64_t named = nodes_named_by(command);
  const auto what = static_cast<Administration>(command.key);
  if (what == Administration::add_voter) return voters | named;
  return what == Administration::remove ? voters & ~named : named;
}

// Executes a membership change, which was decided in a slot like any other command.
void MultiPaxos::change_configuration(Slot slot, const Request& request, Step<MultiPaxos>& step) {
  const std::string_view why = why_invalid(request.command, step.members());
  if (std::holds_alternative<Leader>(role_))
    why.empty() ? step.reply(request.id, {}) : step.refuse(request.id, why);
  if (!why.empty()) return;
  const std::uint64_t voters = voters_after(request.command, step.members());
  if (configurations_.empty()) configurations_.push_back({Slot{}, set_of(step.members())});
  if (configurations_.back().voters == voters) return;
  const Slot from = takes_effect_at(slot);
  configurations_.push_back({from, voters});
  step.reach(Goal::configuration_changed);
  step.observe(VotersChanged{from, voters});
}

// A change takes effect one window after its slot, because a leader may already have proposed in
// the slots before that.
Slot MultiPaxos::takes_effect_at(Slot slot) const { return Slot{slot.value + config_.window}; }

// Phase 1 covered only the configurations known at the election. Before the leader proposes in the
// slots of a new configuration, it needs promises and votes from a quorum of the new voters.
void MultiPaxos::prepare_for_change(const Leader& leader, Step<MultiPaxos>& step) {
  step.reach(Goal::prepared_for_change);
  step.observe(SteppedDown{Term{leader.ballot.round}});
  step.cancel_timer(Timer::heartbeat);
  become_candidate(step);
}

// --- Quorums ------------------------------------------------------------------------------------

// A quorum of a configuration is a majority of its voters. Other members do not count.
bool MultiPaxos::is_quorum_of(const Configuration& configuration, const std::vector<NodeId>& nodes,
                              const Step<MultiPaxos>& /*step*/) const {
  const std::uint64_t voters = configuration.voters;
  const auto present = static_cast<std::size_t>(std::popcount(set_of(nodes) & voters));
  return present >= majority(static_cast<std::size_t>(std::popcount(voters)));
}

// Whether the votes of these nodes decide a slot. REQUIRES that the slot is within the window.
bool MultiPaxos::is_quorum_at(Slot slot, const std::vector<NodeId>& nodes,
                              const Step<MultiPaxos>& step) const {
  const Configuration* current = nullptr;
  for (const Configuration& each : configurations_) {
    if (each.from <= slot) current = &each;
  }
  if (current == nullptr) {
    return is_quorum(config_.quorums, Phase::two, step.members(), nodes);
  }
  return is_quorum_of(*current, nodes, step);
}

// Whether these nodes are a quorum in every slot of the window.
bool MultiPaxos::is_quorum_ahead(Phase phase, const std::vector<NodeId>& nodes,
                                 const Step<MultiPaxos>& step) const {
  if (configurations_.empty()) {
    return is_quorum(config_.quorums, phase, step.members(), nodes);
  }
  return std::all_of(configurations_.begin(), configurations_.end(),
                     [&](const Configuration& each) { return is_quorum_of(each, nodes, step); });
}

}  // namespace ballast::multi_paxos
