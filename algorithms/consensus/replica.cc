#include "algorithms/consensus/replica.h"

namespace ballast {

void vary_timing(Duration& heartbeat, Duration least, DurationRange& timeout, Stream& random,
                 Duration round_trip) {
  heartbeat.ns = static_cast<std::int64_t>(
      log_uniform(random, static_cast<std::uint64_t>(least.ns), 159'999'999));
  const auto shortest = static_cast<std::uint64_t>(std::max(heartbeat.ns * 2, round_trip.ns * 5));
  timeout.min.ns = static_cast<std::int64_t>(log_uniform(random, shortest, 5 * shortest));
  const auto from = static_cast<std::uint64_t>(timeout.min.ns);
  timeout.max.ns = static_cast<std::int64_t>(log_uniform(random, from + from / 4, 3 * from));
}

std::string_view why_no_change_of_members(const Command& command, std::span<const NodeId> members,
                                          const QuorumSystem& quorums) {
  constexpr std::int64_t highest_node = 63;  // A set has a bit for each node.
  // A fault may have corrupted the command.
  if (command.key >= enumerators(Administration{}).size() ||
      !changes_members(static_cast<Administration>(command.key)))
    return "it does not know that command";
  if (members.back().value > highest_node) return "a group with nodes beyond n63 has fixed members";
  if (!std::holds_alternative<quorum::Majority>(quorums))
    return "only majority quorums allow other members";
  const bool names_set = command.key == static_cast<std::uint64_t>(Administration::set_voters);
  if (command.value <= 0 || (!names_set && command.value > highest_node))
    return "the command names no node";
  std::uint64_t strangers = nodes_named_by(command);
  for (const NodeId member : members) strangers &= ~(std::uint64_t{1} << (member.value - 1));
  return strangers == 0 ? "" : "the node is not in its group";
}

}  // namespace ballast
