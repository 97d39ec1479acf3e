// The metric availability. It has a header because the headline and the aftermath need it too.
#pragma once

#include "sim/measure/availability.h"
#include "sim/scenario/scenario.h"

namespace ballast {

inline constexpr MetricInfo availability_metric{
    .name = "availability",
    .unit = MetricUnit::share,
    .summary =
        "The share of requests that succeeded within workload.latency_limit, which it needs. In "
        "a closed loop, a request weighs as much as the time from its start to the next request of "
        "its session. Requests that end because their own client crashed do not count, and open "
        "ones count as they would end.",
    .higher_is_better = true,
    .calm_value = scale_of(MetricUnit::share),
    .is_guardrail = true};

// Returns a tally without requests that follows the rules of this scenario.
AvailabilityTally empty_availability(const Scenario& scenario);

}  // namespace ballast
