#include "sim/load/server_chooser.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {

ServerChooser::ServerChooser(const Workload& workload, std::uint32_t client,
                             std::vector<NodeId> targets, std::uint32_t server_count,
                             bool has_interchangeable_servers)
    : targets_(std::move(targets)),
      client_index_(client),
      server_count_(server_count),
      is_sticky_(workload.sticky),
      spreads_reads_(workload.spread_reads),
      spreads_jobs_(has_interchangeable_servers && !is_sticky_ && targets_.size() > 1) {
  SIM_ASSERT(!targets_.empty(), "a client has at least one target");
  preferred_target_ = client % target_count();
}

std::optional<std::uint32_t> ServerChooser::index_of(NodeId node) const {
  const auto found = std::find(targets_.begin(), targets_.end(), node);
  if (found == targets_.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - targets_.begin());
}

bool ServerChooser::follow_redirect(RequestRoute& route, NodeId from, NodeId leader) {
  if (const std::optional<std::uint32_t> target = index_of(leader)) {
    if (is_sticky_ && from == targets_[preferred_target_]) preferred_target_ = *target;
    route.current_target = *target;
    route.node_behind_proxy = {};
    return true;
  }
  if (!leader || leader.value > server_count_) return false;
  route.node_behind_proxy = leader;
  return true;
}

}  // namespace ballast
