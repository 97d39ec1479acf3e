// Draws the times of one client's random requests: the gaps between the arrivals of an open loop,
// or the think times of a closed loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "sim/base/random.h"
#include "sim/load/pacer.h"
#include "sim/load/workload.h"

namespace ballast {

// In all functions, `elapsed` is the time since the start of the workload, and is negative before
// it. `rate_factor` multiplies the request rate, and must be above 0; see Load.
class ArrivalSchedule {
 public:
  // `client` counts from 0. Each client generates an equal share of the workload's rate. Call
  // reseed() before the first draw.
  ArrivalSchedule(const Workload& workload, std::uint32_t client);

  void reseed(std::uint64_t seed);

  // These return the delay until an arrival of an open loop, or nothing if no more will come.
  // first_delay() is for a client that has just booted.
  std::optional<Duration> first_delay(Duration elapsed, const Ratio& rate_factor);
  std::optional<Duration> next_delay(Duration elapsed, const Ratio& rate_factor) {
    if (!pacer_) return draw_gap(rate_factor);
    const auto due = pacer_->next(std::max(elapsed, Duration{}), stream_.next(), rate_factor);
    if (!due) return std::nullopt;
    return *due - elapsed;
  }

  // Returns the time that a session of a closed loop waits before its next request.
  Duration think_time(const Ratio& rate_factor) { return draw_gap(rate_factor); }

 private:
  Duration draw_gap(const Ratio& rate_factor);

  std::uint32_t client_index_;
  Stream stream_;
  // Think times and the gaps of a constant rate come from `gap_distribution_`. A rate that changes
  // over time needs the pacer instead.
  Distribution gap_distribution_;
  std::optional<Pacer> pacer_;
  // Periodic clients take turns. At 10 requests per second, three clients each send every 300 ms,
  // and have the offsets 100, 200 and 300 ms.
  std::optional<Duration> periodic_offset_;
};

}  // namespace ballast
