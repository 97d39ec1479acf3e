// A stretch of simulated time.
#pragma once

#include <algorithm>

#include "sim/base/time.h"

namespace ballast {

struct Period {
  Time from;
  Time to;

  Duration length() const { return to - from; }
  // The result is negative if the two are apart.
  Duration overlap(const Period& other) const {
    return std::min(to, other.to) - std::max(from, other.from);
  }
};

}  // namespace ballast
