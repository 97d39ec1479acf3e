// Places the replicas of a key on servers in different failure domains, by consistent hashing.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/common/hash_ring.h"
#include "sim/base/ids.h"
#include "sim/base/sentence.h"

namespace ballast::placement {

// The failure domains of a server. Machines are numbered within their zone.
struct Location {
  std::uint32_t zone = 0;
  std::uint32_t machine = 0;
  friend constexpr auto operator<=>(const Location&, const Location&) = default;
  BALLAST_DESCRIBE(Location, zone, machine);
};
Sentence to_sentence(const Location& location);

// The location of a group's server with this index. A short list repeats. Without zones all servers
// share one, and without machines each has its own.
Location location_in(std::span<const std::uint32_t> zones, std::span<const std::uint32_t> machines,
                     std::uint32_t index);

// How much a replica in one place adds to a replica in another. Greater is better.
enum Novelty : std::uint8_t { shared_machine = 1, new_machine, new_zone };
constexpr Novelty novelty_of(const Location& here, const Location& there, bool zone_aware) {
  if (here == there) return shared_machine;
  return zone_aware && here.zone == there.zone ? new_machine : new_zone;
}

std::uint64_t hash_pair(std::uint64_t word, std::uint64_t seed);

// Dynamo's preference list (DeCandia et al. 2007, 4.3), with the rule of Cassandra's
// NetworkTopologyStrategy: the walk round the ring skips a server whose zone has a replica, for as
// long as another zone has none. The same holds for machines.
class ZoneRing {
 public:
  struct Server {
    NodeId node;
    Location location;
  };

  ZoneRing() = default;
  // Each server gets `virtual_nodes` points, which depend only on its number and on the salt.
  ZoneRing(std::vector<Server> servers, std::uint32_t virtual_nodes, std::uint64_t salt,
           bool zone_aware);

  // Returns `count` distinct servers, or all if there are fewer. The first owns the hash.
  std::vector<NodeId> replicas(std::uint64_t hash, std::size_t count) const;

 private:
  std::vector<Server> servers_;
  balancing::HashRing points_;  // an endpoint is an index in servers_
  bool zone_aware_ = true;
  std::size_t zones_ = 0;  // the number of machines, unless zone_aware_
  std::size_t machines_ = 0;
};

}  // namespace ballast::placement
