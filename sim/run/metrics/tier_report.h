// What one tier of a service has done during the duration of a run; see tier_meter.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/time.h"
#include "sim/measure/metric.h"

namespace ballast {

struct TierInterval {
  Time from;
  Time to;
  std::uint64_t attempts = 0;    // This many requests arrived from other groups, retries included.
  std::uint64_t good = 0;        // This many successes reached a caller that still waited for them.
  std::uint64_t queued = 0;      // This many requests waited at the tier's nodes at the time `to`.
  std::uint64_t max_queued = 0;  // At most this many waited at any time of the interval.
  std::uint64_t lookups = 0;     // This many answers came after a look into the node's cache.
  std::uint64_t hits = 0;        // The cache had the key for this many of them.
  std::uint64_t degraded = 0;    // This many successes lacked the answer to an optional call.
};

struct TierReport {
  std::string group;
  bool answers = true;         // A balancer in the mode `direct` leaves the answers to its members.
  std::uint64_t requests = 0;  // The attempts had this many different request ids.
  // A success lasts from the arrival of its attempt to the answer, whether useful or not. An
  // attempt has failed if it got an error, or was lost to a crash or a cut link.
  Requests ended;
  // Holds how long each attempt had waited that had no answer at the end, even if it had not
  // reached the tier's process yet.
  Histogram unanswered;
  SteadinessMeter waits;
  std::vector<TierInterval> intervals;  // They cover the duration without gaps.

  // Returns the attempts for each different request.
  MetricValue amplification() const {
    return MetricValue::quotient(MetricUnit::number, whole().attempts, requests);
  }
  MetricValue hit_ratio() const {
    const TierInterval sum = whole();
    if (sum.lookups == 0)
      return MetricValue{}.because("no_lookups", "no request has looked into a cache of " + group);
    return MetricValue::quotient(MetricUnit::share, sum.hits, sum.lookups);
  }
  // Returns a percentile of the attempts, among which a failed one ranks above every success.
  MetricValue latency(Ratio share) const;
  MetricValue no_answers() const;
  // Sums up the intervals.
  TierInterval whole() const {
    TierInterval sum;
    for (const TierInterval& each : intervals) {
      sum.attempts += each.attempts;
      sum.good += each.good;
      sum.lookups += each.lookups;
      sum.hits += each.hits;
      sum.degraded += each.degraded;
      sum.max_queued = std::max(sum.max_queued, each.max_queued);
    }
    return sum;
  }
};

}  // namespace ballast
