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
  bool ended(std::uint32_t endpoint, bool good, Time now);
  // Runs every interval: ends expired ejections and compares success rates. Returns true if any
  // endpoint was ejected or returned.
  bool sweep(Time now);
  bool ejected(std::uint32_t endpoint) const { return hosts_[endpoint].ejected; }
  // Whether the share of ejected endpoints allows one more.
  bool may_eject() const;

 private:
  struct HostState {
    bool ejected = false;
    std::uint32_t in_a_row = 0;
    std::uint32_t times = 0;  // recent ejections
    Time since;
    std::uint64_t requests = 0;  // in this interval
    std::uint64_t failures = 0;
  };
  bool eject(HostState& host, Time now);
  bool compare(Time now);

  OutlierOptions options_;
  std::vector<HostState> hosts_;
  std::uint64_t out_ = 0;
};

}  // namespace ballast::balancing
