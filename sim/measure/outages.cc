#include "sim/measure/outages.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

constexpr Duration shortest_outage{100'000'000};
// Fewer waits than this do not show how long clients usually wait.
constexpr std::uint64_t enough_waits = 10;
// So many requests in a row are not all slow by chance.
constexpr std::uint64_t many_requests = 10;

}  // namespace

void OutageFinder::began(Time at) {
  if (open_++ == 0 && since_ && at - idle_since_ >= shortest_outage) idle_ = {idle_since_, at};
  if (!since_) since_ = at;
  ++requests_;
}

void OutageFinder::ended(Time at, bool succeeded) {
  if (--open_ == 0) idle_since_ = at;
  const std::optional<Period> idle = std::exchange(idle_, {});
  if (!since_) return;
  has_failure_ |= !succeeded;
  if (!succeeded) return;
  // The service may have come back at any time while nobody asked.
  if (idle) end_wait({*since_, idle->from});
  end_wait({idle ? idle->to : *since_, at});
  since_.reset();
  has_succeeded_ = true;
  has_failure_ = false;
  requests_ = 0;
}

void OutageFinder::end_wait(Period wait) {
  if (!has_succeeded_) {
    // Before the first fault, the system was booting.
    wait.from = std::clamp(first_fault_, wait.from, wait.to);
  } else if (wait.to <= first_fault_) {
    ++calm_waits_;
    longest_calm_ = std::max(longest_calm_, wait.length());
  }
  if (wait.length() >= shortest_outage)
    long_waits_.push_back({{wait}, waits_, has_failure_, requests_, usual_of_recent()});
  recent_[waits_++ % recent_.size()] = wait.length();
  if (settled_ == long_waits_.size() || long_waits_[settled_].number + recent_.size() >= waits_)
    return;
  LongWait& left = long_waits_[settled_++];
  left.nearby = std::max(left.nearby, usual_of_recent());
}

// The third longest, so that two outages in a row do not pass for the usual wait.
Duration OutageFinder::usual_of_recent() const {
  auto sorted = recent_;
  std::ranges::stable_sort(sorted);
  return sorted[sorted.size() - 3];
}

std::vector<Outage> OutageFinder::outages(Time now, const Histogram& answered,
                                          std::span<const Period> failovers) const {
  const Duration median = answered.quantile({1, 2});
  const Duration calm = first_fault_ == Time::max()   ? answered.max()
                        : calm_waits_ >= enough_waits ? longest_calm_
                                                      : answered.quantile({9, 10});
  std::vector<LongWait> waits = long_waits_;
  if (since_)
    waits.push_back({{{*since_, open_ > 0 ? now : idle_since_}, /*is_final=*/true},
                     waits_,
                     has_failure_,
                     requests_,
                     {}});
  for (LongWait& wait : std::span(waits).subspan(settled_))
    wait.nearby = std::max(wait.nearby, usual_of_recent());
  std::vector<Outage> all;
  for (const LongWait& wait : waits) {
    const Duration half = wait.length() / 2;
    const auto explains = [&](const Period& failover) {
      return failover.overlap(wait) >= half / 2;
    };
    // A service can also stall without a fault. Such a wait must not pass for a usual one.
    const bool is_stall = wait.has_failure || wait.requests >= many_requests;
    const Duration usual = is_stall ? std::min(calm, median * 10) : calm;
    const bool stands_out = half > usual && (wait.has_failure || half > wait.nearby);
    if (wait.length() >= shortest_outage &&
        (stands_out || (half > median && std::ranges::any_of(failovers, explains))))
      all.push_back(wait);
  }
  return all;
}

}  // namespace ballast
