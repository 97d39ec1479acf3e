// Compares the timeouts of each algorithm with the round trips of the scenario.
#pragma once

#include "sim/protocol/notes.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Returns how long a node's NIC needs for one value of the workload, or 0 if nothing limits it.
Duration value_sending_time(const Scenario& scenario, const NodeGroup& group);
// Returns how long a member of a replicated log needs to send one value to all the others, and 0
// for other groups. Its heartbeats wait that long, because a value is never split.
Duration value_broadcast_time(const Scenario& scenario, const NodeGroup& group);

// Notes each of AlgorithmConfig::timeouts() that may expire without any fault.
void note_short_timeouts(const Scenario& scenario, const Notes& notes);

}  // namespace ballast
