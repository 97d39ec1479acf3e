// Traces the symptoms of a tier back to the services that it calls.
#pragma once

#include <vector>

#include "sim/extensions/observability/diagnosis/anomalies.h"

namespace ballast::diagnosis {

// A tier that waits for a slow or failing dependency looks slow or failing itself. This function
// takes such anomalies from the callers, and leaves the blame with the dependency. It changes
// nothing unless services call each other.
void follow_dependencies(const Telemetry& telemetry, std::vector<Anomaly>& anomalies);

}  // namespace ballast::diagnosis
