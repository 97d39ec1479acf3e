#include "sim/extensions/observability/diagnosis/incident.h"

#include <algorithm>

#include "sim/measure/latency.h"

namespace ballast::diagnosis {
namespace {

// Whether a backlog has grown until the end: it is still there, and each tenth in the second half
// of the run was slower than all in the first. `slowest` is in the order of time.
bool is_ramp(const std::vector<std::int64_t>& slowest, const std::vector<LoggedRequest>& requests) {
  const auto middle = slowest.begin() + std::ssize(slowest) / 2;
  const auto open = std::ranges::count(requests, Time::max(), &LoggedRequest::ended);
  return slowest.size() > 1 && is_backlog(static_cast<Wide>(open), requests.size()) &&
         *std::max_element(slowest.begin(), middle) < *std::min_element(middle, slowest.end());
}

}  // namespace

Objective Objective::usual(const Telemetry& telemetry) {
  Objective objective;
  Time first_success = Time::max();
  std::vector<std::int64_t> slowest(10);
  const std::vector<LoggedRequest>& requests = telemetry.requests;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (requests[i].failed || requests[i].ended == Time::max()) continue;
    first_success = std::min(first_success, requests[i].ended);
    std::int64_t& of_tenth = slowest[i * 10 / requests.size()];
    of_tenth = std::max(of_tenth, (requests[i].ended - requests[i].begun).ns);
  }
  if (first_success.ns < telemetry.end.ns / 5) objective.from = first_success;
  std::erase(slowest, 0);
  const std::size_t calm = is_ramp(slowest, requests) ? 0 : slowest.size() / 4;
  std::stable_sort(slowest.begin(), slowest.end());
  const std::int64_t exact = slowest.empty() ? telemetry.interval.ns : 3 * slowest[calm];
  std::int64_t unit = 1;  // two digits are enough
  while (exact / unit >= 100) unit *= 10;
  objective.latency = {(exact + unit - 1) / unit * unit};
  return objective;
}

bool Objective::is_missed(const LoggedRequest& request, Time end) const {
  if (request.begun < from) return false;
  const Time ended = std::min(request.ended, end);
  const Time replied = is_for_streams ? std::min(request.replied, ended) : ended;
  return request.failed || replied - request.begun > latency ||
         ended - replied > request.allowed_rest;
}

bool Objective::is_missed_by(const Telemetry& telemetry) const {
  const std::uint64_t all = telemetry.requests.size();
  std::uint64_t good = 0;
  for (const LoggedRequest& request : telemetry.requests)
    good += !is_missed(request, telemetry.end);
  return all > 0 && Ratio{good, all} < share;
}

std::vector<Incident> find_incidents(const Telemetry& telemetry, const Objective& objective,
                                     Time from) {
  std::vector<Incident> found;
  const std::vector<LoggedRequest>& requests = telemetry.requests;
  for (std::size_t i = 0; i < requests.size();) {
    const Time next = telemetry.start_of(telemetry.interval_of(requests[i].begun) + 1);
    Incident breach;
    std::uint64_t all = 0;
    for (; i < requests.size() && requests[i].begun < next; ++i, ++all) {
      const LoggedRequest& request = requests[i];
      if (request.begun < from || !objective.is_missed(request, telemetry.end)) continue;
      if (breach.bad++ == 0) breach.from = request.begun;
      const Time ended = std::min(request.ended, telemetry.end);
      const Time overdue = saturating_add(request.begun, objective.latency);
      breach.evident = std::max(breach.evident, std::min(ended, overdue));
      breach.until = std::max(breach.until, ended);
    }
    if (!(Ratio{all - breach.bad, all} < objective.share)) continue;
    if (found.empty() || breach.from - found.back().until > telemetry.interval * 3) {
      found.push_back(breach);
    } else {
      found.back().bad += breach.bad;
      found.back().until = std::max(found.back().until, breach.until);
    }
  }
  if (!found.empty()) return found;
  for (const Alert& alert : telemetry.alerts) {
    if (alert.at < from || (!found.empty() && found.back().from == alert.at)) continue;
    found.push_back({alert.at, alert.at, alert.at, 0, alert.name});
  }
  return found;
}

// A breach after `until` must not hide a page before it.
std::vector<Incident> incidents_between(const Telemetry& telemetry, Objective objective, Time from,
                                        Time until) {
  std::vector<Incident> found = find_incidents(telemetry, objective, from);
  if (!found.empty() && found.front().from > until) {
    objective.from = Time::max();  // no request counts, so only the pages remain
    found = find_incidents(telemetry, objective, from);
  }
  while (!found.empty() && found.back().from > until) found.pop_back();
  return found;
}

const Incident* main_incident(const std::vector<Incident>& incidents) {
  std::uint64_t worst = 0;
  for (const Incident& each : incidents) worst = std::max(worst, each.bad);
  for (const Incident& each : incidents) {
    if (each.bad * 10 >= worst) return &each;
  }
  return nullptr;
}

bool recurs(const Incident& incident, const Telemetry& other, const Objective& objective) {
  if (!incident.alert.empty()) {
    for (const Alert& alert : other.alerts) {
      if (alert.name == incident.alert && incident.from - alert.at < other.interval * 10)
        return true;
    }
    return false;
  }
  const auto found = find_incidents(other, objective, incident.from - other.interval);
  return !found.empty() && found.front().bad > 0;
}

}  // namespace ballast::diagnosis
