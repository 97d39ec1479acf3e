// The share of good requests, as in a service-level objective. A request is good if it succeeds
// within the latency limit.
//
// A closed-loop session that hangs sends no further requests, so counting would hide its downtime.
// There each request weighs as much as its part of the session's timeline: from its start to that
// of the next request. That is the user-uptime of Hauer et al., "Meaningful Availability", NSDI
// 2020.
#pragma once

#include <optional>

#include "sim/base/time.h"
#include "sim/base/wide.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

struct AvailabilityTally {
  Duration latency_limit = Duration::max();
  bool weighs_by_time = false;  // This is set for a closed loop.
  Wide good = 0;
  Wide all = 0;

  bool is_good(bool succeeded, Duration latency) const {
    return succeeded && latency <= latency_limit;
  }
  // `covered` is the part of the measured time for which the request stands.
  void add(bool is_good_request, Duration covered) {
    const Wide weight = weighs_by_time ? static_cast<Wide>(covered.ns) : 1;
    all += weight;
    if (is_good_request) good += weight;
  }

  // The share on the scale of MetricValue::value; nothing without any request. It rounds down, so
  // that one bad request among millions still breaks ">=100%".
  std::optional<std::uint64_t> value() const {
    if (all == 0) return std::nullopt;
    return static_cast<std::uint64_t>(good * scale_of(MetricUnit::share) / all);
  }
};

}  // namespace ballast
