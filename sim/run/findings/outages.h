// Describes the outages that the clients of a run have seen, and what else happened at that time.
#pragma once

#include "sim/run/metrics/service.h"

namespace ballast {

// Sets RunOutcome::impact, and puts into RunOutcome::outages those that may be worth reporting: the
// longest, the longest after the first success, the final, and the worst that hit only some
// requests. Call this at the end of the duration.
void observe_outages(const RunContext& run, const Service& service, const MetricValues& metrics);
// Drops the outages that are not worth reporting, and describes each of the others in a sentence at
// the front of RunOutcome::findings.
void report_outages(const Scenario& scenario, RunOutcome& outcome);

// Adds a finding if clients crashed with open requests, and if all failed requests were those of a
// few clients. Call this at the end.
void report_failing_clients(const RunContext& run);
// Adds a finding if TCP has held up a message for long, which can outlast the fault.
void report_tcp_backoff(const RunContext& run);

// Sets RunOutcome::idle_faults, and adds a note on them.
void note_idle_faults(const RunContext& run);

}  // namespace ballast
