// The offered load of a scenario, computed before the run.
#pragma once

#include <string>

#include "sim/base/note.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Replaces workload.load, if given, by the equivalent arrival rate. Returns an error message, or an
// empty string.
std::string apply_load(Scenario& scenario);

// The mean time between two requests; a millisecond if the arrivals have no mean rate.
Duration mean_gap(const Workload& workload);

// "the load is 0.90: ...", or nothing if that is not known.
std::string load_of(const Scenario& scenario);

// Whether the capacities differ, and workload.load gives both the same share of theirs.
bool does_traffic_follow_capacity(const Scenario& a, const Scenario& b);

// A warning if the offered load reaches the capacity, so that queues grow without bound. Empty if
// the load is lower or unknown. Retries are not counted, and a varying rate counts as its mean.
std::optional<Note> overload_warning(const Scenario& scenario);

}  // namespace ballast
