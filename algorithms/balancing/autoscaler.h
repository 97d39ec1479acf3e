// Kubernetes' horizontal pod autoscaler, driven by a balancer's requests in flight.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/balancing/options.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

// The autoscaler uses the endpoints from 0 to in_use() - 1. Invariant: in_use() never exceeds the
// number of endpoints.
class Autoscaler {
 public:
  Autoscaler(const AutoscaleOptions& options, std::size_t endpoints, Time now);

  // Integrates the number of requests in flight. Call this before that number changes.
  void integrate_load(std::uint64_t in_flight, Time now);
  // Updates in_use(). `down_endpoints` says how many of the endpoints in use are down. Call
  // integrate_load() first.
  void rescale(std::uint64_t down_endpoints, Time now);

  std::uint64_t in_use() const { return in_use_; }
  // Whether an endpoint is in use, and has had the time to start.
  bool is_running(std::size_t endpoint, Time now) const {
    return endpoint < in_use_ && ready_at_[endpoint] <= now;
  }

 private:
  struct Recommendation {
    Time at;
    std::uint64_t count = 0;
  };

  std::uint64_t recommended_count(std::uint64_t down_endpoints, Time now);

  AutoscaleOptions options_;
  std::uint64_t in_use_;
  // Holds for each endpoint the time at which its start-up ends.
  std::vector<Time> ready_at_;
  // The highest recommendation within the stabilization window applies, so the autoscaler scales up
  // at once, and down only after a delay.
  std::vector<Recommendation> recommendations_;
  // Integrates the number of requests in flight over the time since scaled_at_.
  Wide request_ns_ = 0;
  Time measured_at_;
  Time scaled_at_;
};

}  // namespace ballast::balancing
