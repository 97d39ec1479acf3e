#include "sim/fault/bound.h"

#include <algorithm>

#include "sim/fault/act.h"

namespace ballast {

bool DiskDamageLimit::try_add_damaged(NodeId node, const std::vector<Group>& groups) {
  const auto is_damaged = [&](NodeId each) {
    return std::find(damaged_nodes_.begin(), damaged_nodes_.end(), each) != damaged_nodes_.end();
  };
  if (is_damaged(node)) return true;
  const std::vector<NodeId>& group = group_of(node, groups);
  const auto damaged_count =
      static_cast<std::size_t>(std::count_if(group.begin(), group.end(), is_damaged));
  if (2 * (damaged_count + 1) >= group.size()) return false;
  damaged_nodes_.push_back(node);
  return true;
}

bool DiskDamageLimit::restrict_to_minority(FaultAction& action, const std::vector<Group>& groups) {
  return action.visit([&](auto& fault) {
    if constexpr (requires { fault.bounded; }) {
      if (!fault.bounded) return true;
      auto& parts = fault.nodes.parts;
      for (std::size_t i = 0; i < parts.size();) {
        if (try_add_damaged(parts[i].node, groups)) {
          ++i;
          continue;
        }
        const auto at = static_cast<std::ptrdiff_t>(i);
        parts.erase(parts.begin() + at);
        // Remove the node's random choices too.
        if constexpr (requires { fault.on_recovery; }) {
          if (!fault.records.empty()) fault.records.erase(fault.records.begin() + at);
        }
        if constexpr (requires { fault.onto; }) fault.onto.erase(fault.onto.begin() + at);
      }
      return !parts.empty();
    }
    return true;
  });
}

}  // namespace ballast
