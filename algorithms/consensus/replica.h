// Helpers that the replicated logs share.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "algorithms/common/flow_control.h"
#include "algorithms/common/machine.h"
#include "sim/base/assert.h"
#include "sim/base/random.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"
#include "sim/protocol/quorum.h"
#include "sim/protocol/step.h"

namespace ballast {

// The position of a node among the members, which are in ascending order.
inline std::size_t position_of(NodeId node, std::span<const NodeId> members) {
  const auto at = std::lower_bound(members.begin(), members.end(), node);
  ensure(at != members.end() && *at == node, "nodes hear from members of their group only");
  return static_cast<std::size_t>(at - members.begin());
}

// Returns whether the request was executed before. If it is the latest request of its session,
// repeats the response and reaches the goal `again`. No client waits for an older request.
template <class P, class Goal>
bool answered_again(const StateMachine& machine, const Request& request, Goal again,
                    Step<P>& step) {
  const StateMachine::Session* session = machine.session(request.id);
  if (session == nullptr || session->sequence < request.id.sequence) return false;
  if (session->sequence == request.id.sequence) {
    step.reach(again);
    step.reply(request.id, session->response);
  }
  return true;
}

// Returns the nodes that a change of members refers to, with n1 as the lowest bit. REQUIRES that
// why_no_change_of_members() is empty.
inline std::uint64_t nodes_named_by(const Command& command) {
  const auto number = static_cast<std::uint64_t>(command.value);
  return command.key == static_cast<std::uint64_t>(Administration::set_voters)
             ? number
             : std::uint64_t{1} << (number - 1);
}

// Says why an operator's command cannot change the members of any replicated log. Returns an empty
// text if it can.
std::string_view why_no_change_of_members(const Command& command, std::span<const NodeId> members,
                                          const QuorumSystem& quorums);

// The most commands in a message that repeats earlier ones. A small batch must not slow a recovery.
inline std::uint64_t max_repeated(const FlowControl& limits, std::uint64_t value_size) {
  return std::min(std::max<std::uint64_t>(limits.max_batch, 64), limits.max_values(value_size));
}

// Draws a heartbeat interval from `least` to 160 ms, and a range of election timeouts. A timeout
// lasts at least two heartbeats and five round trips: "broadcastTime << electionTimeout" (Raft
// 5.6).
void vary_timing(Duration& heartbeat, Duration least, DurationRange& timeout, Stream& random,
                 Duration round_trip);

// The time for which the holder can rely on a lease, if the grantor's clock runs faster by at most
// `drift_ppm` parts per million.
inline Duration shortest(Duration lease, std::uint64_t drift_ppm) {
  return {
      static_cast<std::int64_t>(static_cast<Wide>(lease.ns) * (1'000'000 - drift_ppm) / 1'000'000)};
}

}  // namespace ballast
