// Measures an endpoint's own load, for its load reports.
#pragma once

#include <array>
#include <cstdint>

#include "algorithms/balancing/load_report.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

using namespace literals;

class LoadMeter {
 public:
  LoadMeter() = default;
  LoadMeter(Duration window, std::uint32_t server_count)
      : window_length_(window), server_count_(server_count) {}

  // Records the number of busy servers from now on.
  void set_busy_servers(std::uint64_t servers, Time now);
  // Records an ended request. `in_flight` is the number at its arrival, including itself.
  void record_outcome(bool succeeded, Duration latency, std::uint32_t in_flight, Time now);
  // Utilization and rates cover the last complete window, or the first one so far.
  LoadReport report(std::uint64_t in_flight, Time now);

 private:
  // The reported latency is a median over at most this many recent requests. More samples would
  // make it steadier, but slower to follow a change.
  static constexpr std::size_t max_samples = 64;

  struct Window {
    // The length is 0 until the window is complete.
    Duration length;
    // Integrates the number of busy servers over time, in nanoseconds.
    Wide busy_server_ns = 0;
    std::uint64_t succeeded = 0;
    std::uint64_t failed = 0;
  };
  struct Sample {
    std::uint32_t in_flight = 0;
    Duration latency;
  };

  void advance_to(Time now);
  Duration median_latency_at_load(std::uint64_t in_flight) const;

  Duration window_length_ = 1_s;
  std::uint32_t server_count_ = 1;
  std::uint64_t busy_servers_ = 0;
  Time window_start_;
  Time updated_at_;
  Window current_window_;
  Window last_complete_window_;
  std::array<Sample, max_samples> samples_{};
  std::uint64_t samples_seen_ = 0;
};

}  // namespace ballast::balancing
