// Says when Linux repeats a SYN that gets no answer. The numbers are the defaults since 6.5, from
// ip-sysctl.rst.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/base/time.h"

namespace ballast {

inline constexpr Duration max_connect_time{131'000'000'000};  // This follows from tcp_syn_retries.

// Returns the wait for an answer to a SYN that has been repeated so often.
constexpr Duration syn_timeout(std::uint32_t repeats) {
  constexpr std::uint32_t linear_timeouts = 4, max_doublings = 6;
  const std::uint32_t doublings = repeats - std::min(repeats, linear_timeouts);
  return Duration{1'000'000'000} * (std::int64_t{1} << std::min(doublings, max_doublings));
}

}  // namespace ballast
