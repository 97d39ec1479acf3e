// The experiments that find a bottleneck: copies of a scenario in which one resource, or one limit
// such as a window, is doubled.
#pragma once

#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/curve/point.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct Upgrade {
  std::string what;  // "CPU", "NIC", "disk", or an option such as "max_in_flight"
  std::vector<std::string> groups;
  Scenario scenario;
};

// Groups of one algorithm, such as shards or equal tiers, may all be full, and then help only
// together. So an upgrade covers one group, those of an algorithm that are about as busy as the
// busiest, or all of them.
enum class UpgradeSize : std::uint8_t { smallest, busiest, all };

// A resource is doubled by halving its times and doubling its bandwidth, unless it is idle at the
// `limit` of the line. The options are those marked with Field::limits_capacity(), and the timeouts
// if requests fail at that limit although no resource is full.
std::vector<Upgrade> upgrades_of(const Scenario& scenario, const CurvePoint& limit,
                                 UpgradeSize size);
// Returns "CPU", "NIC", "disk" or "workers".
std::string word_for(Resource resource);

// The scenario with links that keep the order; nothing if no replicas exchange datagrams that may
// overtake each other.
std::optional<Scenario> without_reordering(const Scenario& scenario);
// For a variant that does better in that experiment: `gain` continues "with links that keep the
// order".
Note reordering_note(std::string_view gain);

}  // namespace ballast
