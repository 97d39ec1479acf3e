#include "sim/extensions/observability/diagnosis/overload.h"

#include <algorithm>
#include <map>

#include "sim/extensions/observability/diagnosis/anomalies.h"

namespace ballast::diagnosis {

std::string_view resource_of(Signal signal) {
  return signal == Signal::cpu_busy    ? "CPU"
         : signal == Signal::nic_busy  ? "NIC"
         : signal == Signal::disk_busy ? "disk"
                                       : "workers";
}

Overload find_overload(const Telemetry& telemetry, const Objective& objective,
                       const Incident& incident) {
  const std::int64_t first = telemetry.interval_of(incident.from);
  const std::int64_t last = telemetry.interval_of(incident.until);
  std::map<Signal, std::vector<Place>> saturated;
  std::map<Place, std::uint64_t> retries;
  std::map<Place, std::uint64_t> new_calls;
  std::uint64_t requests = 0;
  for (const Metric& metric : telemetry.metrics) {
    std::int64_t scrapes = 0, at_limit = 0;
    std::uint64_t sum = 0;
    for (const Point& point : metric.points) {
      if (point.interval < first || point.interval > last) continue;
      ++scrapes;
      at_limit += is_saturated(metric.signal, point, objective);
      sum += static_cast<std::uint64_t>(point.sum);
    }
    const Place place = telemetry.place_of(metric.node);
    if (at_limit >= 3 && 2 * at_limit >= scrapes) saturated[metric.signal].push_back(place);
    if (metric.signal == Signal::retries) retries[place] = sum;
    if (metric.signal == Signal::new_calls) new_calls[place] = sum;
    if (metric.signal == Signal::load) requests = sum;
  }
  Overload overload;
  for (auto& [signal, places] : saturated) {
    std::sort(places.begin(), places.end());
    overload.saturated.push_back({signal, places});
  }
  for (const auto& [place, count] : retries) {
    const std::uint64_t begun = new_calls.contains(place) ? new_calls[place] : requests;
    if (!saturated.empty() && count > 0 && 2 * count >= begun)
      overload.storms.push_back({place, count, begun});
  }
  return overload;
}

}  // namespace ballast::diagnosis
