// An endpoint's reports on its load: the only messages that policies see.
#pragma once

#include <compare>
#include <cstdint>

#include "sim/base/describe.h"

namespace ballast::balancing {

// Utilization and rates cover the window of the endpoint's option `reports`.
struct LoadReport {
  std::uint64_t in_flight = 0;    // waiting and in progress
  Duration latency;               // the recent median at a similar load
  std::uint64_t utilization = 0;  // millionths of its capacity that were busy
  std::uint64_t rate = 0;         // requests that succeeded, in thousandths per second
  std::uint64_t errors = 0;       // requests that failed, in thousandths per second
  friend constexpr auto operator<=>(const LoadReport&, const LoadReport&) = default;
  BALLAST_DESCRIBE(LoadReport, in_flight, latency, utilization, rate, errors);
};

// The metrics of an inference server.
struct EngineReport {
  std::uint32_t waiting = 0;  // requests
  std::uint32_t running = 0;
  std::uint32_t used = 0;      // tokens of KV cache that requests hold
  std::uint32_t capacity = 0;  // tokens of KV cache
  friend constexpr auto operator<=>(const EngineReport&, const EngineReport&) = default;
  BALLAST_DESCRIBE(EngineReport, waiting, running, used, capacity);
};

}  // namespace ballast::balancing
