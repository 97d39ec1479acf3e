// A scenario's groups for tests that validate options without a scenario.
#pragma once

#include <cstdint>

#include "sim/protocol/peers.h"

namespace ballast {

// The own group has one node, and its members are `count` other nodes.
inline Peers with_members(std::uint32_t count) {
  Peers peers;
  peers.groups.push_back({.name = "own", .nodes = {NodeId{count + 1}}});
  peers.groups.push_back({.name = "members", .nodes = {}, .is_member = true});
  for (std::uint32_t node = 1; node <= count; ++node) peers.groups[1].nodes.push_back({node});
  return peers;
}

}  // namespace ballast
