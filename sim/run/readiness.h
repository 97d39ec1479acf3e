// Says when the clients of a run begin.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

// Returns workload.start, or else the time at which the service is ready. That is two round trips
// after the last of its groups has elected its first leader, in a trial with this seed and without
// the faults. So the first election is in no figure, but a fault that prolongs it is.
//
// Nobody waits for a service that is not ready before the workload ends. Real servers have their
// start from a trial of their own, when the scenario is read.
Duration start_of_workload(const Scenario& scenario);

}  // namespace ballast
