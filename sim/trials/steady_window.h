// Says what a window of a run must hold before its figures can be those of the steady state. Its
// latencies do not show what it has never met, but the scenario does: a rare fault, or a rare job.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/measure/metric.h"
#include "sim/scenario/scenario.h"

namespace ballast {

inline constexpr Duration max_steady_length = 3600_s * 24 * 30;

bool stands_for_good(const Fault& fault);
// Returns the time after which the faults repeat themselves, or 0 if they never change. Returns
// nothing if the user has set the duration, or if some fault is an incident.
std::optional<Duration> cycle_of_faults(const Scenario& scenario);
// The same for the faults, the load and the expiry of caches together. The load and the options may
// have incidents too.
std::optional<Duration> cycle_of(const Scenario& scenario);
// Rounds up. A cycle of 0 changes nothing.
Duration in_whole_cycles(Duration time, Duration cycle);

// Returns by which factor a window is too short, or 1 if it is not. It needs two cycles, and twice
// as many requests as bring one of the long jobs. Its warm-up must fill the caches.
std::uint64_t shortfall_of(const Scenario& scenario, Duration window, std::uint64_t requests);

// Whether queueing alone brings a few requests near the wait after which somebody repeats them.
// Such retries may feed themselves, and only many of them show whether they do.
bool has_rare_retries(const Scenario& scenario, const Histogram& latencies);

// Counts the run in its Steadiness if it falls short, or if over 90 % of its requests have failed.
// Of the clients and the tiers that were asked about, the least settled stand for it.
void doubt_window(const Scenario& scenario, Duration window, RunMetrics& metrics);

}  // namespace ballast
