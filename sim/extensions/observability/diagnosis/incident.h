// Finds the symptoms that call for a diagnosis.
#pragma once

#include "sim/base/ratio.h"
#include "sim/extensions/observability/diagnosis/telemetry.h"

namespace ballast::diagnosis {

// Of the requests that begin in each scrape interval, `share` must succeed within `latency`. The
// requests before the first success do not count, if that comes in the first fifth of the run.
struct Objective {
  Ratio share{99, 100};
  Duration latency;
  Time from;
  // The latency is that of an answer's first part, and the others have their `allowed_rest`.
  bool is_for_streams = false;

  // Derives the latency from the run. Each tenth of the requests has a slowest success, and the
  // latency is three times the lower quartile of those. A backlog that grows all the time leaves no
  // calm quarter, so the calmest tenth counts then.
  static Objective usual(const Telemetry& telemetry);
  bool is_missed(const LoggedRequest& request, Time end) const;
  // Whether the requests of the whole run, taken together, miss the share.
  bool is_missed_by(const Telemetry& telemetry) const;
};

// A series of intervals that breach the objective, or an alert.
struct Incident {
  Time from;     // the first bad request began
  Time evident;  // the first interval had breached the objective, so the cause is no later
  Time until;
  std::uint64_t bad = 0;   // requests
  std::string alert = {};  // empty for a breach
};

// Returns the incidents from this time on, in order: the breaches, or without any the alerts.
std::vector<Incident> find_incidents(const Telemetry& telemetry, const Objective& objective,
                                     Time from);

// The same, for the incidents that begin in a window of time.
std::vector<Incident> incidents_between(const Telemetry& telemetry, Objective objective, Time from,
                                        Time until);

// Returns the first incident that is at least a tenth as bad as the worst, or null.
const Incident* main_incident(const std::vector<Incident>& incidents);

// Whether another run shows the same symptom, at about the incident's start or later.
bool recurs(const Incident& incident, const Telemetry& other, const Objective& objective);

}  // namespace ballast::diagnosis
