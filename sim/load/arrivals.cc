#include "sim/load/arrivals.h"

#include <algorithm>

#include "sim/base/text.h"
#include "sim/load/packed_requests.h"

namespace ballast {

BALLAST_SHARED_LIST(ReplayedRequest);

std::string Bursts::problem() const {
  if (rate.is_zero() && base_rate.is_zero())
    return "rate and base_rate are both 0: nothing would ever come";
  return {};
}

std::string RateCurve::problem() const {
  if (points.empty()) return "there are no points";
  for (std::size_t i = 1; i < points.size(); ++i) {
    if (points[i].at >= points[i - 1].at) continue;
    return "point " + std::to_string(i + 1) + " is at " + to_text(points[i].at) +
           ", before the one before it at " + to_text(points[i - 1].at);
  }
  if (std::all_of(points.begin(), points.end(), [](const auto& p) { return p.rate.is_zero(); })) {
    return "every point has a rate of 0: nothing would ever come";
  }
  if (repeat && points.back().at < min_rate_period) {
    return "a curve that repeats lasts a millisecond or more, not " + to_text(points.back().at);
  }
  return {};
}

std::string Replay::problem() const {
  if (requests.empty()) return "there are no requests";
  for (std::size_t i = 1; i < requests.size(); ++i) {
    if (requests[i].at >= requests[i - 1].at) continue;
    return "request " + std::to_string(i + 1) + " is at " + to_text(requests[i].at) +
           ", before the one before it at " + to_text(requests[i - 1].at);
  }
  return {};
}

SharedList<Duration> Replay::service_times() const {
  std::vector<Duration> times;
  for (const ReplayedRequest& each : requests) {
    if (each.service) times.push_back(*each.service);
  }
  std::stable_sort(times.begin(), times.end(), [](Duration a, Duration b) { return a.ns < b.ns; });
  return times;
}

}  // namespace ballast
