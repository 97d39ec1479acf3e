#include "algorithms/replication/quorum/config.h"

namespace ballast::replication {

std::string StoreConfig::validate(const Peers& peers) const {
  const std::size_t members = peers.own().nodes.size();
  std::string mistakes;
  if (std::uint64_t{n} + spares > members) {
    mistakes = std::string(spares == 0 ? "n" : "n and spares together") +
               " must be at most the count, " + std::to_string(members);
  }
  if (r <= n && w <= n) return mistakes;
  return mistakes + (mistakes.empty() ? "" : "; ") + "r and w must be at most n, " +
         std::to_string(n);
}

std::string StoreConfig::group_problem(const Peers& peers) const {
  const std::size_t members = peers.members().size();
  if (members != peers.own().nodes.size() || !peers.own().is_member)
    return "quorum_store must be one group, without other members";
  return {};
}

std::string StoreConfig::connect(const Peers& peers) {
  if (zones.empty()) zones = peers.own().zones;
  return {};
}

bool StoreConfig::can_reach(std::size_t goal) const {
  switch (static_cast<StoreGoal>(goal)) {
    case StoreGoal::siblings_read:
      return conflicts == Conflicts::vector_clocks;
    case StoreGoal::read_repaired:
      return read_repair && (ask_all ? n : r) > 1;
    case StoreGoal::range_repaired:
      return anti_entropy && n > 1;
    case StoreGoal::key_handed_over:
      return spares > 0;
    default:
      return hinted_handoff;
  }
}

}  // namespace ballast::replication
