// The date of simulated time in formats that need one. Zipkin, for example, drops the timestamp 0.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/base/time.h"

namespace ballast {

// Returns nanoseconds since 1970, and at least a microsecond. Every run starts at
// 2020-01-01T00:00:00Z.
constexpr std::int64_t unix_nanoseconds(Time time) {
  constexpr Duration epoch{1'577'836'800'000'000'000};
  return std::max<std::int64_t>(saturating_add(time, epoch).ns, 1000);
}

}  // namespace ballast
