#include "algorithms/balancing/autoscaler.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast::balancing {

Autoscaler::Autoscaler(const AutoscaleOptions& options, std::size_t endpoints, Time now)
    : options_(options),
      in_use_(std::min<std::uint64_t>(options.initial, endpoints)),
      ready_at_(endpoints, now),
      measured_at_(now),
      scaled_at_(now) {}

void Autoscaler::integrate_load(std::uint64_t in_flight, Time now) {
  SIM_ASSERT(now >= measured_at_, "the autoscaler's clock is monotonic");
  request_ns_ += static_cast<Wide>(in_flight) * static_cast<std::uint64_t>((now - measured_at_).ns);
  measured_at_ = now;
}

// Returns ceil(mean requests in flight / target), or the present count if the load is within the
// tolerance. As in a ReplicaSet, other endpoints replace those that are down.
std::uint64_t Autoscaler::recommended_count(std::uint64_t down_endpoints, Time now) {
  const Duration elapsed = now - std::exchange(scaled_at_, now);
  const auto elapsed_ns = static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed.ns, 1));
  // The load and the targets are multiplied by span * target.denominator, to stay integers.
  const Wide load = std::exchange(request_ns_, 0) * options_.target.denominator;
  const Wide endpoint_target = static_cast<Wide>(elapsed_ns) * options_.target.numerator;
  const Wide total_target = endpoint_target * std::max<std::uint64_t>(in_use_ - down_endpoints, 1);
  const Wide deviation = load > total_target ? load - total_target : total_target - load;
  const bool is_within_tolerance =
      deviation * options_.tolerance.denominator <= total_target * options_.tolerance.numerator;
  if (is_within_tolerance && down_endpoints < in_use_) return in_use_;
  const Wide wanted =
      std::max<Wide>((load + endpoint_target - 1) / endpoint_target, options_.min) + down_endpoints;
  return static_cast<std::uint64_t>(std::min<Wide>(wanted, ready_at_.size()));
}

// New endpoints need time to start; surplus ones finish their requests.
void Autoscaler::rescale(std::uint64_t down_endpoints, Time now) {
  SIM_ASSERT(down_endpoints <= in_use_, "only endpoints in use count as down");
  std::erase_if(recommendations_, [&](const Recommendation& old) {
    return now - old.at >= options_.stabilization_window;
  });
  recommendations_.push_back({now, recommended_count(down_endpoints, now)});
  std::uint64_t count = 0;
  for (const Recommendation& each : recommendations_) count = std::max(count, each.count);
  SIM_ASSERT(count <= ready_at_.size(), "the autoscaler uses only endpoints that exist");
  for (std::uint64_t i = in_use_; i < count; ++i) {
    ready_at_[i] = saturating_add(now, options_.startup_time);
  }
  in_use_ = count;
}

}  // namespace ballast::balancing
