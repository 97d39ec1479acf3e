#include "algorithms/balancing/autoscaler.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast::balancing {

Autoscaler::Autoscaler(const AutoscaleOptions& options, std::size_t endpoints, Time now)
    : options_(options),
      in_use_(std::min<std::uint64_t>(options.initial, endpoints)),
      started_(endpoints, now),
      measured_(now),
      scaled_(now) {}

void Autoscaler::measure(std::uint64_t in_flight, Time now) {
  SIM_ASSERT(now >= measured_, "the autoscaler's clock is monotonic");
  busy_ += static_cast<Wide>(in_flight) * static_cast<std::uint64_t>((now - measured_).ns);
  measured_ = now;
}

// ceil(in use * measured / target), unless the two are close to each other. As in a ReplicaSet,
// other endpoints replace those that are down.
std::uint64_t Autoscaler::recommend(std::uint64_t down, Time now) {
  const Duration elapsed = now - std::exchange(scaled_, now);
  const auto span = static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed.ns, 1));
  const Wide load = std::exchange(busy_, 0) * options_.target.denominator;  // times span
  const Wide aim = static_cast<Wide>(span) * options_.target.numerator;
  const Wide full = aim * std::max<std::uint64_t>(in_use_ - down, 1);
  const Wide off = load > full ? load - full : full - load;
  const bool is_close = off * options_.tolerance.denominator <= full * options_.tolerance.numerator;
  if (is_close && down < in_use_) return in_use_;
  const Wide wanted = std::max<Wide>((load + aim - 1) / aim, options_.min) + down;
  return static_cast<std::uint64_t>(std::min<Wide>(wanted, started_.size()));
}

// New endpoints need time to start; surplus ones finish their requests.
void Autoscaler::scale(std::uint64_t down, Time now) {
  SIM_ASSERT(down <= in_use_, "only endpoints in use count as down");
  std::erase_if(recent_, [&](const Recommendation& old) {
    return now - old.at >= options_.stabilization_window;
  });
  recent_.push_back({now, recommend(down, now)});
  std::uint64_t count = 0;
  for (const Recommendation& each : recent_) count = std::max(count, each.count);
  for (std::uint64_t i = in_use_; i < count; ++i) {
    started_[i] = saturating_add(now, options_.startup_time);
  }
  in_use_ = count;
}

}  // namespace ballast::balancing
