// What `replay --until` tells of one node: as lines for the terminal, and as a row for JSON.
#pragma once

#include <string>

#include "sim/kernel/world.h"
#include "sim/output/result.h"
#include "sim/output/text/names.h"

namespace ballast {

struct NodeReport {
  // Says whether the node runs, and gives its state in short.
  std::string summary;
  // These tell its state in full, its timers, its connections and what it has not synced.
  std::vector<ResultLine> details;
  ResultRow data;
};

// The world has already moved its clock to the next event. `at` is the time of the stop, which says
// how old the unsynced writes are.
NodeReport report_on(NodeId node, const World& world, Time at, const Names& names);
DiskMoment disk_moment_of(NodeId node, const World& world, Time at);

}  // namespace ballast
