// The metrics that targets offer. scenarios/guide/explanation/platform.md explains them.
#pragma once

#include "algorithms/monitoring/config.h"
#include "sim/protocol/register.h"

namespace ballast::monitoring {

// Begins the name of each gauge that follows from an algorithm's visible state.
constexpr std::string_view state_prefix = "state_";

// Begins the name of each metric that comes from the probes between the members of a group.
constexpr std::string_view probe_prefix = "peer_";

// The names of the metrics that the exporter itself keeps.
Names exported_metrics();

// Whether a node of this algorithm can export a series that the matchers select.
bool can_export(const AlgorithmInfo& algorithm, const MonitorConfig::Target& target,
                Dialect dialect, std::span<const Matcher> matchers);

}  // namespace ballast::monitoring
