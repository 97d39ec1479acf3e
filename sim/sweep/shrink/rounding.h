// Rounds the times of a shrunk scenario, so that they have few digits.
#pragma once

#include <array>
#include <cstdint>

#include "sim/base/time.h"

namespace ballast::shrinking {

// The units are tried in this order, so the coarsest one that keeps the failure wins.
inline constexpr auto rounding_units = [] {
  using namespace literals;
  return std::array{1_s, 100_ms, 10_ms, 1_ms, 100_us, 10_us, 1_us};
}();

// Rounds to the nearest multiple, ties away from zero. Rounds towards zero on overflow.
inline std::int64_t nearest_multiple(std::int64_t ns, Duration unit) {
  const std::int64_t remainder = ns % unit.ns;
  const std::int64_t towards_zero = ns - remainder;
  std::int64_t away_from_zero = 0;
  const bool rounds_away = remainder >= unit.ns / 2 || -remainder >= unit.ns / 2;
  if (!rounds_away ||
      __builtin_add_overflow(towards_zero, remainder < 0 ? -unit.ns : unit.ns, &away_from_zero)) {
    return towards_zero;
  }
  return away_from_zero;
}

}  // namespace ballast::shrinking
