#include "algorithms/balancing/outlier.h"

#include <algorithm>

#include "sim/base/fixed_math.h"

namespace ballast::balancing {

bool OutlierDetector::record_outcome(std::uint32_t endpoint, bool succeeded, Time now) {
  HostState& host = hosts_[endpoint];
  ++host.requests;
  if (succeeded) {
    host.consecutive_failures = 0;
    return false;
  }
  ++host.failures;
  ++host.consecutive_failures;
  if (options_.consecutive == 0 || host.consecutive_failures < options_.consecutive) return false;
  host.consecutive_failures = 0;
  return eject(host, now);
}

bool OutlierDetector::may_eject() const {
  const bool stays_within_share = !(options_.max_share < Ratio{ejected_count_ + 1, hosts_.size()});
  switch (options_.rule) {
    case EjectionRule::below_share:
      return Ratio{ejected_count_, hosts_.size()} < options_.max_share;
    case EjectionRule::within_share:
      return stays_within_share;
    case EjectionRule::one_at_least:
      return stays_within_share || ejected_count_ == 0;
  }
  return false;
}

bool OutlierDetector::eject(HostState& host, Time now) {
  if (host.ejected || !may_eject()) return false;
  host.ejected = true;
  host.ejected_at = now;
  ++host.recent_ejections;
  ++ejected_count_;
  return true;
}

bool OutlierDetector::sweep(Time now) {
  bool changed = false;
  for (HostState& host : hosts_) {
    if (host.ejected) {
      const Duration longest = std::max(options_.max_ejection, options_.base_ejection);
      const Duration ejection_time =
          options_.base_ejection.ns > longest.ns / std::max<std::int64_t>(host.recent_ejections, 1)
              ? longest
              : options_.base_ejection * host.recent_ejections;
      if (now - host.ejected_at < ejection_time) continue;
      host.ejected = false;
      host.consecutive_failures = 0;
      --ejected_count_;
      changed = true;
    } else if (host.recent_ejections > 0) {
      // Each interval without an ejection shortens the next ejection.
      --host.recent_ejections;
    }
  }
  changed = eject_by_rates(now) || changed;
  for (HostState& host : hosts_) host.requests = host.failures = 0;
  return changed;
}

// Ejects the endpoints whose success rate is far below the mean, and then those that have reached
// failure_share. Returns whether it ejected any. Rates are in millionths.
bool OutlierDetector::eject_by_rates(Time now) {
  constexpr std::uint64_t million = 1'000'000;
  std::uint64_t count = 0;
  std::uint64_t sum = 0;
  const auto success_rate = [](const HostState& host) {
    return million * (host.requests - host.failures) / host.requests;
  };
  const auto is_comparable = [&](const HostState& host, std::uint64_t min_requests) {
    return !host.ejected && host.requests >= min_requests;
  };
  for (const HostState& host : hosts_) {
    if (!is_comparable(host, options_.min_requests)) continue;
    ++count;
    sum += success_rate(host);
  }
  bool changed = false;
  if (count >= options_.min_endpoints && count > 0 && !options_.deviations.is_zero()) {
    const std::uint64_t mean = sum / count;
    Wide squares = 0;
    for (const HostState& host : hosts_) {
      if (!is_comparable(host, options_.min_requests)) continue;
      const std::uint64_t rate = success_rate(host);
      const std::uint64_t distance = rate > mean ? rate - mean : mean - rate;
      squares += static_cast<Wide>(distance) * distance;
    }
    const std::uint64_t deviation = options_.deviations.of(fixed::square_root(squares / count));
    const std::uint64_t min_rate = deviation < mean ? mean - deviation : 0;
    for (HostState& host : hosts_) {
      if (is_comparable(host, options_.min_requests) && success_rate(host) < min_rate) {
        changed = eject(host, now) || changed;
      }
    }
  }
  if (options_.failure_share.is_zero()) return changed;
  const auto comparable_hosts = static_cast<std::uint64_t>(std::count_if(
      hosts_.begin(), hosts_.end(),
      [&](const HostState& host) { return is_comparable(host, options_.failure_min_requests); }));
  for (HostState& host : hosts_) {
    if (comparable_hosts < options_.min_endpoints ||
        !is_comparable(host, options_.failure_min_requests))
      continue;
    if (Ratio{host.failures, host.requests} < options_.failure_share) continue;
    changed = eject(host, now) || changed;
  }
  return changed;
}

}  // namespace ballast::balancing
