// Scenarios and metrics for the tests of failure detection.
#pragma once

#include <string>
#include <vector>

#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace ballast::detection {

using namespace literals;

inline constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

// `config` holds JSON members, and `settings` are written as for --set.
inline Scenario cluster(const std::string& algorithm, int count, const std::string& config,
                        const std::vector<std::string>& settings) {
  return load(R"({"name": "test", "duration": "60s", "network": {"latency": "1ms"},
                  "nodes": {"member": {"algorithm": ")" +
                  algorithm + R"(", "count": )" + std::to_string(count) + R"(, "config": {)" +
                  config + "}}}}",
              "test", settings);
}

// Durations are in seconds.
inline double metric(const RunOutcome& outcome, const std::string& name) {
  const MetricValue found = outcome.metrics.others.of(name);
  REQUIRE_MESSAGE(found.is_observed(), name);
  return static_cast<double>(found.value) / (unit_of(name) == MetricUnit::duration ? 1e9 : 1e6);
}

inline double seconds(Duration span) { return static_cast<double>(span.ns) / 1e9; }

}  // namespace ballast::detection
