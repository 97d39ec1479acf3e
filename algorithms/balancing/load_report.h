// An endpoint's reports on its load: the only messages that policies see.
#pragma once

#include <compare>
#include <cstdint>

#include "sim/base/describe.h"

namespace ballast::balancing {

// Utilization and rates cover the window of the endpoint's option `reports`.
struct LoadReport {
  // Counts both the queued requests and those in service.
  std::uint64_t in_flight = 0;
  // The latency is the median of recent requests that arrived at a similar load.
  Duration latency;
  // Utilization is in millionths: 1'000'000 means that all servers were always busy.
  std::uint64_t utilization = 0;
  // The rates of successes and of failures are in thousandths of a request per second.
  std::uint64_t rate = 0;
  std::uint64_t errors = 0;
  friend constexpr auto operator<=>(const LoadReport&, const LoadReport&) = default;
  BALLAST_DESCRIBE(LoadReport, in_flight, latency, utilization, rate, errors);
};

// The metrics of an inference server.
struct EngineReport {
  // These two count requests.
  std::uint32_t waiting = 0;
  std::uint32_t running = 0;
  // These two measure the KV cache, in tokens. Only tokens that requests hold count as used.
  std::uint32_t used = 0;
  std::uint32_t capacity = 0;
  friend constexpr auto operator<=>(const EngineReport&, const EngineReport&) = default;
  BALLAST_DESCRIBE(EngineReport, waiting, running, used, capacity);
};

}  // namespace ballast::balancing
