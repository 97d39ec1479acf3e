#include "algorithms/detection/swim/config.h"

#include <algorithm>

#include "algorithms/detection/swim/types.h"

namespace ballast::detection::swim {

std::string Config::problem() const {
  return probe_timeout < probe_interval ? "" : "probe_timeout must be less than probe_interval";
}

std::string Config::validate(const Peers& peers) const {
  if (spares == 0) return {};
  if (peers.has_detector) return "spares needs swim as a group's algorithm, which takes commands";
  return spares < peers.members().size() ? "" : "spares must be less than the count";
}

Traits Config::traits() const {
  return {.inactivity_timeout = std::max(
              {suspicion_timeout(10, 0), reconnect_interval, probe_interval * max_slowdown()}),
          .takes_commands = true,
          .states_voters = true};
}

void Config::vary(Stream& random, Duration /*round_trip*/) {
  const auto between = [&](std::uint64_t least, std::uint64_t most) {
    return static_cast<std::uint32_t>(least + random.below(most - least + 1));
  };
  const auto periods = [&] {
    const auto count = static_cast<std::int64_t>(log_uniform(random, 2, 30));
    return std::min(probe_interval * count, Duration{one_hour});
  };
  indirect_checks = between(0, 3);
  suspicion_mult = between(1, 5);
  suspicion_max_timeout_mult = between(1, 6);
  awareness_max_multiplier = between(1, 8);
  gossip_nodes = between(0, 3);
  retransmit_mult = between(1, 4);
  updates_per_packet = between(1, 6);
  gossip_to_the_dead = periods();
  push_pull_interval = periods();
  reconnect_interval = periods();
}

bool Config::can_reach(std::size_t goal) const {
  switch (static_cast<Goal>(goal)) {
    case Goal::indirect_ack:
      return indirect_checks > 0;
    case Goal::suspicion_confirmed:
      return lifeguard && suspicion_mult > 2;
    case Goal::probes_slowed:
      return max_slowdown() > 1;
    default:
      return true;
  }
}

}  // namespace ballast::detection::swim
