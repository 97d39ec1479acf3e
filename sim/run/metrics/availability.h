// The metric availability. It has a header because the headline of a run reads it too.
#pragma once

#include "sim/protocol/checking/meter.h"

namespace ballast {

inline constexpr MetricInfo availability_metric{
    .name = "availability",
    .unit = MetricUnit::share,
    .summary =
        "The share of requests that succeeded, within workload.latency_limit if that is given. In "
        "a closed loop, a request weighs as much as its duration and the mean think time. Requests "
        "that end because their own client crashed do not count, and open ones count as they would "
        "end.",
    .higher_is_better = true,
    .calm_value = scale_of(MetricUnit::share)};

}  // namespace ballast
