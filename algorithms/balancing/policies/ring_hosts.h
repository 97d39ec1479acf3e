// The endpoints of a change, as hash policies name them: "n2" is node 2. With a salt other than 0
// it is "n2/7", so that the points of the ring lie elsewhere.
#pragma once

#include <span>
#include <vector>

#include "algorithms/balancing/policy.h"
#include "algorithms/common/hash_ring.h"

namespace ballast::balancing {

enum class Which { all, up };

std::vector<RingHost> ring_hosts(std::span<const Host> all, Which which, std::uint64_t salt = 0);
inline std::vector<RingHost> ring_hosts(const Change& change, Which which, std::uint64_t salt = 0) {
  return ring_hosts(change.hosts, which, salt);
}

// A ring with this many points for each candidate, whatever its weight.
HashRing even_ring(const Change& change, std::uint32_t points);

}  // namespace ballast::balancing
