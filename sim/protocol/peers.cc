#include "sim/protocol/peers.h"

#include <algorithm>

#include "sim/base/sentence.h"
#include "sim/protocol/host/registry.h"

namespace ballast {

Traits PeerGroup::traits() const { return algorithm->options(*config).traits(); }

Support PeerGroup::support(Operation operation) const {
  if (!behind.empty() && !is_custom(operation)) return behind[static_cast<std::size_t>(operation)];
  return algorithm->support(*config, operation);
}

bool PeerGroup::serves(Operation operation) const { return support(operation).served; }

std::vector<NodeId> Peers::members() const {
  std::vector<NodeId> all;
  for (const PeerGroup& group : groups) {
    if (group.is_member) all.insert(all.end(), group.nodes.begin(), group.nodes.end());
  }
  return all;
}

std::string Peers::why_too_late(Duration at) const {
  return at < duration ? "" : formatted("it begins at {}, and the duration is {}", at, duration);
}

bool Peers::may_be_asked(Operation operation) const {
  return std::count(never_asked.begin(), never_asked.end(), operation) == 0;
}

const PeerGroup* Peers::find(std::string_view name) const {
  for (const PeerGroup& group : groups) {
    if (group.name == name) return &group;
  }
  return nullptr;
}

}  // namespace ballast
