#include "algorithms/balancing/load_meter.h"

#include <algorithm>

namespace ballast::balancing {

void LoadMeter::busy(std::uint64_t servers, Time now) {
  move_to(now);
  servers_ = servers;
}

void LoadMeter::ended(bool good, Duration latency, std::uint32_t in_flight, Time now) {
  move_to(now);
  ++(good ? current_.good : current_.failed);
  samples_[count_++ % samples_.size()] = {in_flight, latency};
}

LoadReport LoadMeter::report(std::uint64_t in_flight, Time now) {
  move_to(now);
  LoadReport report;
  report.in_flight = in_flight;
  report.latency = latency_at(in_flight);
  const bool whole = last_.span.ns > 0;
  const Span& of = whole ? last_ : current_;
  const Duration span = whole ? last_.span : now - begun_;
  if (span.ns <= 0) return report;
  const auto ns = static_cast<std::uint64_t>(span.ns);
  report.utilization = static_cast<std::uint64_t>(
      of.busy * 1'000'000 / (static_cast<Wide>(ns) * std::max<std::uint32_t>(capacity_, 1)));
  constexpr Wide thousandths = Wide{1'000} * 1'000'000'000;
  report.rate = static_cast<std::uint64_t>(of.good * thousandths / ns);
  report.errors = static_cast<std::uint64_t>(of.failed * thousandths / ns);
  return report;
}

void LoadMeter::move_to(Time now) {
  while (now - begun_ >= window_) {
    const Time edge = begun_ + window_;
    current_.busy += static_cast<Wide>(servers_) * static_cast<std::uint64_t>((edge - at_).ns);
    current_.span = window_;
    last_ = current_;
    current_ = {};
    begun_ = at_ = edge;
    if ((now - begun_).ns / 4 < window_.ns) continue;
    begun_ = at_ = now - window_;  // skip ahead: only the last window is reported
  }
  current_.busy += static_cast<Wide>(servers_) * static_cast<std::uint64_t>((now - at_).ns);
  at_ = now;
}

// The median latency of recent requests that met a similar load, from half to twice `in_flight`.
// If there are none, all recent requests count.
Duration LoadMeter::latency_at(std::uint64_t in_flight) const {
  std::array<Duration, 64> near{};
  std::size_t count = 0;
  const std::size_t kept = std::min<std::uint64_t>(count_, samples_.size());
  const auto gather = [&](bool all) {
    for (std::size_t i = 0; i < kept; ++i) {
      const std::uint64_t then = samples_[i].in_flight;
      const bool about = 2 * then >= in_flight && then <= 2 * in_flight + 1;
      if (all || about) near[count++] = samples_[i].latency;
    }
  };
  gather(false);
  if (count == 0) gather(true);
  if (count == 0) return {};
  for (std::size_t i = count; i < near.size(); ++i) near[i] = Duration::max();
  std::sort(near.begin(), near.end());
  return near[count / 2];
}

}  // namespace ballast::balancing
