// Passive health: endpoints that fail are ejected for a while (Envoy's outlier detection).
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/balancing/options.h"
#include "sim/base/time.h"

namespace ballast::balancing {

class OutlierDetector {
 public:
  OutlierDetector() = default;
  OutlierDetector(const OutlierOptions& options, std::size_t endpoints)
      : options_(options), hosts_(endpoints) {}

  // Records the end of an attempt. Returns true if that ejects the endpoint.
  bool record_outcome(std::uint32_t endpoint, bool succeeded, Time now);
  // Runs every interval: ends expired ejections and compares success rates. Returns true if any
  // endpoint was ejected or returned.
  bool sweep(Time now);
  bool ejected(std::uint32_t endpoint) const { return hosts_[endpoint].ejected; }
  // Whether the share of ejected endpoints allows one more.
  bool may_eject() const;

 private:
  struct HostState {
    bool ejected = false;
    std::uint32_t consecutive_failures = 0;
    // An ejection lasts base_ejection times this count, up to max_ejection.
    std::uint32_t recent_ejections = 0;
    Time ejected_at;
    // Each sweep resets these two counters.
    std::uint64_t requests = 0;
    std::uint64_t failures = 0;
  };
  bool eject(HostState& host, Time now);
  bool eject_by_rates(Time now);

  OutlierOptions options_;
  std::vector<HostState> hosts_;
  std::uint64_t ejected_count_ = 0;
};

}  // namespace ballast::balancing
