// Finds the outages of a service from the requests of its clients.
//
// A *wait* begins with the first request after a success, and ends with the next success of any
// request. Failed requests do not end it. A wait is an *outage* if it lasts at least 100 ms, and
// more than twice as long as every wait before the first fault. So a slow service is not called
// down. Nor is one that a fault has slowed: a wait in which no request failed must also be twice as
// long as the waits around it. A wait during a failover needs only twice the median latency.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "sim/base/time.h"
#include "sim/measure/histogram.h"

namespace ballast {

struct Period {
  Time from;
  Time to;

  Duration length() const { return to - from; }
  // Negative if the two are apart.
  Duration overlap(const Period& other) const {
    return std::min(to, other.to) - std::max(from, other.from);
  }
};

struct Outage : Period {
  bool is_final = false;  // no request succeeded after it
};

class OutageFinder {
 public:
  void began(Time at);
  void ended(Time at, bool succeeded);
  // Call this before the first call above that follows the fault.
  void first_fault(Time at) { first_fault_ = at; }

  // The start of the present wait.
  std::optional<Time> waiting_since() const { return since_; }
  // In order of time. `answered` holds the latencies of the successful requests.
  std::vector<Outage> outages(Time now, const Histogram& answered,
                              std::span<const Period> failovers) const;

 private:
  struct LongWait : Outage {
    std::uint64_t number = 0;  // among all waits
    bool has_failure = false;
    std::uint64_t requests = 0;  // that began in it
    Duration nearby;             // the usual wait just before or just after it, whichever is longer
  };

  void end_wait(Period wait);
  Duration usual_of_recent() const;

  std::uint64_t open_ = 0;
  std::optional<Time> since_;
  Time idle_since_;             // when the last open request ended
  std::optional<Period> idle_;  // a long time without requests, since the last failure of this wait
  Time first_fault_ = Time::max();
  bool has_succeeded_ = false;
  std::uint64_t calm_waits_ = 0;  // before the first fault
  Duration longest_calm_;
  bool has_failure_ = false;    // in the present wait
  std::uint64_t requests_ = 0;  // likewise
  std::uint64_t waits_ = 0;
  std::array<Duration, 8> recent_{};  // a ring of the last waits
  std::vector<LongWait> long_waits_;
  std::size_t settled_ = 0;  // the long waits that have left the ring
};

}  // namespace ballast
