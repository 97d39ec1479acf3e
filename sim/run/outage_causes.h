// Says what the faults of a run did to its clients.
#pragma once

#include <span>

#include "sim/run/run_check.h"

namespace ballast {

// Adds a finding on the longest outage, and sets RunOutcome::final_outage. Both name a cause only
// if the run shows one: a group without a quorum, a group without a leader, or an overloaded CPU.
void tell_outages(const RunContext& run, std::span<const Outage> outages,
                  std::span<const Failover> failovers);

// Adds a finding if clients crashed with open requests, and if all failed requests were those of a
// few clients. Call this at the end.
void tell_failing_clients(const RunContext& run);
// Adds a finding if TCP has held up a message for long, which can outlast the fault.
void tell_backoff(const RunContext& run);

// Sets RunOutcome::idle_faults, and adds a note on them.
void note_idle_faults(const RunContext& run);

}  // namespace ballast
