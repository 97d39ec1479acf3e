// Finds the metrics that left their usual range around the start of an incident.
#pragma once

#include "sim/extensions/observability/diagnosis/incident.h"

namespace ballast::diagnosis {

// Weights are thousandths.
inline constexpr std::int64_t full_weight = 1000;

struct Anomaly {
  const Metric* metric = nullptr;
  std::int64_t first = 0;  // intervals
  std::int64_t last = 0;
  std::int64_t count = 0;  // of the unusual points together
  std::int64_t sum = 0;
  std::int64_t peak = 0;     // the highest mean of a point
  std::int64_t usual = 0;    // the median before the incident
  std::int64_t weight = 0;   // from its size, and from how well its time fits the incident
  bool among_peers = false;  // `usual` is the median of the node's peers
};

// Whether a point of a resource or a queue shows that it is at its limit. False for other signals.
bool is_saturated(Signal signal, const Point& point, const Objective& objective);

// Returns the weightiest anomaly of each metric that has any.
std::vector<Anomaly> find_anomalies(const Telemetry& telemetry, const Objective& objective,
                                    const Incident& incident);

}  // namespace ballast::diagnosis
