// Kubernetes' horizontal pod autoscaler, driven by a balancer's requests in flight.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/balancing/options.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

// The endpoints in use are the lowest ones. Invariant: in_use() never exceeds their number.
class Autoscaler {
 public:
  Autoscaler(const AutoscaleOptions& options, std::size_t endpoints, Time now);

  // Integrates the number of requests in flight. Call this before that number changes.
  void measure(std::uint64_t in_flight, Time now);
  // Decides on the number of endpoints, of which `down` are in use and down. Follows measure().
  void scale(std::uint64_t down, Time now);

  std::uint64_t in_use() const { return in_use_; }
  // Whether an endpoint is in use, and has had the time to start.
  bool is_running(std::size_t endpoint, Time now) const {
    return endpoint < in_use_ && started_[endpoint] <= now;
  }

 private:
  struct Recommendation {
    Time at;
    std::uint64_t count = 0;
  };

  std::uint64_t recommend(std::uint64_t down, Time now);

  AutoscaleOptions options_;
  std::uint64_t in_use_;
  std::vector<Time> started_;           // by endpoint
  std::vector<Recommendation> recent_;  // those of the stabilization window
  Wide busy_ = 0;                       // the integral of the requests in flight since scaled_
  Time measured_;
  Time scaled_;
};

}  // namespace ballast::balancing
