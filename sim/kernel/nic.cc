#include "sim/kernel/nic.h"

#include <algorithm>

namespace ballast {

// Linux sends a millisecond's worth of data at a time, but at least two packets and at most 64 KiB
// (tcp_tso_autosize).
Nic::Nic(const NicSpec& spec) : spec_(spec) {
  constexpr std::uint64_t packet = 1'448;
  if (has_limit())
    burst_ =
        std::clamp<std::uint64_t>(spec.bandwidth->bits_per_second / 8 / 1'000, 2 * packet, 65'536);
}

void Nic::forget_until(Time now) {
  while (!leaving_.empty() && leaving_.front().at <= now) leaving_.pop();
}

Time Nic::send(Time now, std::uint64_t message, Duration time) {
  free_at_ = saturating_add(free_at(now), time);
  forget_until(now);
  if (message != 0) leaving_.push() = {message, free_at_};
  return free_at_;
}

void Nic::lose_power(Time now) {
  forget_until(now);
  free_at_ = std::min(free_at_, now);
  if (leaving_.empty()) return;
  lost_.emplace_back(leaving_.front().message, leaving_.back().message);
  forget_until(Time::max());
}

bool Nic::has_lost(std::uint64_t message) const {
  const auto range =
      std::ranges::partition_point(lost_, [&](const auto& each) { return each.second < message; });
  return range != lost_.end() && range->first <= message;
}

}  // namespace ballast
