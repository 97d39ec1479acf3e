#include "algorithms/balancing/load_meter.h"

#include <algorithm>

namespace ballast::balancing {

void LoadMeter::set_busy_servers(std::uint64_t servers, Time now) {
  advance_to(now);
  busy_servers_ = servers;
}

void LoadMeter::record_outcome(bool succeeded, Duration latency, std::uint32_t in_flight,
                               Time now) {
  advance_to(now);
  ++(succeeded ? current_window_.succeeded : current_window_.failed);
  samples_[samples_seen_++ % samples_.size()] = {in_flight, latency};
}

LoadReport LoadMeter::report(std::uint64_t in_flight, Time now) {
  advance_to(now);
  LoadReport report;
  report.in_flight = in_flight;
  report.latency = median_latency_at_load(in_flight);
  const bool has_complete_window = last_complete_window_.length.ns > 0;
  const Window& window = has_complete_window ? last_complete_window_ : current_window_;
  const Duration length = has_complete_window ? last_complete_window_.length : now - window_start_;
  if (length.ns <= 0) return report;
  const auto ns = static_cast<std::uint64_t>(length.ns);
  report.utilization = static_cast<std::uint64_t>(
      window.busy_server_ns * 1'000'000 /
      (static_cast<Wide>(ns) * std::max<std::uint32_t>(server_count_, 1)));
  constexpr Wide per_ns_to_milli_per_second = Wide{1'000} * 1'000'000'000;
  report.rate = static_cast<std::uint64_t>(window.succeeded * per_ns_to_milli_per_second / ns);
  report.errors = static_cast<std::uint64_t>(window.failed * per_ns_to_milli_per_second / ns);
  return report;
}

void LoadMeter::advance_to(Time now) {
  while (now - window_start_ >= window_length_) {
    const Time window_end = window_start_ + window_length_;
    current_window_.busy_server_ns += static_cast<Wide>(busy_servers_) *
                                      static_cast<std::uint64_t>((window_end - updated_at_).ns);
    current_window_.length = window_length_;
    last_complete_window_ = current_window_;
    current_window_ = {};
    window_start_ = updated_at_ = window_end;
    // Only the last window is reported, so a long gap is skipped instead of walked through.
    constexpr std::int64_t min_windows_to_skip = 4;
    if ((now - window_start_).ns / min_windows_to_skip < window_length_.ns) continue;
    window_start_ = updated_at_ = now - window_length_;
  }
  current_window_.busy_server_ns +=
      static_cast<Wide>(busy_servers_) * static_cast<std::uint64_t>((now - updated_at_).ns);
  updated_at_ = now;
}

// Returns the median latency of recent requests that met a similar load, from half to twice
// `in_flight`. If there are none, all recent requests count.
Duration LoadMeter::median_latency_at_load(std::uint64_t in_flight) const {
  std::array<Duration, max_samples> latencies{};
  std::size_t count = 0;
  const std::size_t kept = std::min<std::uint64_t>(samples_seen_, samples_.size());
  const auto gather = [&](bool all) {
    for (std::size_t i = 0; i < kept; ++i) {
      const std::uint64_t load_at_arrival = samples_[i].in_flight;
      const bool is_similar =
          2 * load_at_arrival >= in_flight && load_at_arrival <= 2 * in_flight + 1;
      if (all || is_similar) latencies[count++] = samples_[i].latency;
    }
  };
  gather(/*all=*/false);
  if (count == 0) gather(/*all=*/true);
  if (count == 0) return {};
  for (std::size_t i = count; i < latencies.size(); ++i) latencies[i] = Duration::max();
  std::sort(latencies.begin(), latencies.end());
  return latencies[count / 2];
}

}  // namespace ballast::balancing
