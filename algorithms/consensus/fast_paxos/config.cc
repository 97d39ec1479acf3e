#include "algorithms/consensus/fast_paxos/config.h"

#include <algorithm>

#include "algorithms/consensus/fast_paxos/goals.h"
#include "algorithms/consensus/paxos/config.h"

namespace ballast::fast_paxos {

// A fast quorum of f must intersect every classic phase-2 quorum. Two fast quorums share at least
// 2f - n acceptors, and these must intersect every classic phase-1 quorum and every fast quorum.
std::size_t least_fast_quorum(const QuorumSystem& classic, std::size_t members) {
  const std::size_t phase1 = fewest(classic, Phase::one, members);
  const std::size_t phase2 = fewest(classic, Phase::two, members);
  return std::max({members - phase2 + 1, (2 * members - phase1) / 2 + 1, 2 * members / 3 + 1});
}

std::uint32_t Config::fast_quorum_of(std::size_t members) const {
  if (fast_quorum != 0) return fast_quorum;
  return static_cast<std::uint32_t>(least_fast_quorum(quorums, members));
}

std::string Config::validate(const Peers& peers) const {
  const std::size_t members = peers.members().size();
  if (std::string why = quorum_problem(quorums, members, unsafe_quorums); !why.empty()) return why;
  if (fast_quorum > members) {
    return "fast_quorum: needs " + std::to_string(fast_quorum) + " members; there are " +
           std::to_string(members);
  }
  const std::size_t least = least_fast_quorum(quorums, members);
  if (fast_quorum == 0 || fast_quorum >= least || unsafe_quorums) return {};
  return "fast_quorum: two fast quorums of " + std::to_string(fast_quorum) +
         " and a third quorum need not share a member: these classic quorums require " +
         std::to_string(least) + " of " + std::to_string(members) +
         "; \"unsafe_quorums\": true shows what then happens";
}

Traits Config::traits() const {
  return {.inactivity_timeout = std::max(inquiry_interval.max, takeover_timeout.max),
          .quorums = quorums,
          .removes_duplicates = true};
}

bool Config::can_reach(std::size_t goal) const {
  const auto reached = static_cast<Goal>(goal);
  if (reached == Goal::recovered_by_coordinator) return recovery == Recovery::coordinated;
  if (reached == Goal::recovered_by_acceptor) return recovery == Recovery::uncoordinated;
  return true;
}

void Config::vary(Stream& random, Duration round_trip) {
  paxos::vary_wait(retransmit, 10'000'000, 999'999'999, random, round_trip);
  paxos::vary_wait(back_off, 1'000'000, 99'999'999, random, round_trip);
  paxos::vary_wait(takeover_timeout, 10'000'000, 1'999'999'999, random, round_trip);
  paxos::vary_wait(inquiry_interval, 50'000'000, 1'999'999'999, random, round_trip);
  // An option that the scenario has set keeps its value.
  const std::uint64_t other = 1 + random.below(2);
  const std::uint64_t turns = log_uniform(random, 1, 8);
  if (random.below(4) == 0 && recovery == Recovery::coordinated) {
    recovery = static_cast<Recovery>(other);
  }
  if (random.below(4) == 0 && fast_turns == 1) fast_turns = turns;
}

}  // namespace ballast::fast_paxos
