// Words the outages of a recorded run, and what they meant for its clients.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/explain/explanation.h"

namespace ballast {

// "all requests", "writes", "reads", "requests to shard 3" or "requests of c2".
std::string to_text(const RequestSet& set, const Scenario& scenario);

// Says what else happened during the outage, such as "no leader from 3.000 s to 3.200 s".
std::vector<Note> observations_on(const OutageReport& report, const Scenario& scenario,
                                  const RunOutcome& outcome);
Note finding_on(const OutageReport& report, const Scenario& scenario, const RunOutcome& outcome);

// Sums the harm up for the headline, as in "unavailable from 10.0 s on".
std::optional<Note> impact_of(const Scenario& scenario, const RunOutcome& outcome);

// Says that a bound on the count or a percentile of requests cannot show an outage of a closed
// loop.
std::optional<Note> note_on_omitted_requests(const Scenario& scenario, const RunOutcome& outcome);

}  // namespace ballast
