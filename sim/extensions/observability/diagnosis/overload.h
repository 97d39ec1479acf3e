// Finds the resources that are saturated during an incident, and retries that add to their load.
#pragma once

#include "sim/extensions/observability/diagnosis/incident.h"

namespace ballast::diagnosis {

// "CPU", "NIC", "disk", or "workers" for a queue.
std::string_view resource_of(Signal signal);

struct Saturation {
  Signal signal = Signal::cpu_busy;
  std::vector<Place> places;
};

// The retries of the clients, of one balancer, or of one node that calls its dependencies.
struct RetryStorm {
  Place place = 0;
  std::uint64_t retries = 0;   // during the incident
  std::uint64_t requests = 0;  // that the clients, or the calling node, began in that time
};

struct Overload {
  std::vector<Saturation> saturated;  // in at least half of the incident's scrapes, and in three
  // With one retry for two requests or more. Empty unless a resource is saturated.
  std::vector<RetryStorm> storms;
};

Overload find_overload(const Telemetry& telemetry, const Objective& objective,
                       const Incident& incident);

}  // namespace ballast::diagnosis
