// The share of good requests, as in a service-level objective. A request is good if it succeeds,
// within the latency limit if there is one.
//
// A closed-loop session that hangs sends no further requests, so counting would hide its downtime.
// There each request weighs as much as the time for which it occupies its session: its own duration
// and the mean think time. That is the user-uptime of Hauer et al., "Meaningful Availability", NSDI
// 2020.
#pragma once

#include <optional>

#include "sim/base/time.h"
#include "sim/base/wide.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

struct AvailabilityTally {
  Duration latency_limit = Duration::max();
  std::optional<Duration> think_time = {};  // This is set for a closed loop.
  Wide good = 0;
  Wide all = 0;

  // `measured` is the part of the duration that lies before the end of the run.
  void add(bool succeeded, Duration duration, Duration measured) {
    const Wide weight =
        think_time ? static_cast<Wide>(WideSigned{measured.ns} + think_time->ns) : 1;
    all += weight;
    if (succeeded && duration <= latency_limit) good += weight;
  }

  // The share on the scale of MetricValue::value; nothing without any request. It rounds down, so
  // that one bad request among millions still breaks ">=100%".
  std::optional<std::uint64_t> value() const {
    if (all == 0) return std::nullopt;
    return static_cast<std::uint64_t>(good * scale_of(MetricUnit::share) / all);
  }
};

}  // namespace ballast
