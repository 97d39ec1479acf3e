// Ranks the places that may have caused an incident, from telemetry alone.
#pragma once

#include "sim/extensions/observability/diagnosis/anomalies.h"

namespace ballast::diagnosis {

// An anomaly of a node, or those of several links together.
struct Evidence {
  Signal signal = Signal::down;
  Time from;
  std::int64_t weight = 0;
  std::string text;  // "missed 20 scrapes"
};

struct Suspect {
  Place place = 0;
  std::int64_t score = 0;               // in thousandths; not a probability
  std::vector<Evidence> evidence = {};  // in order of time
};

struct Ranking {
  std::vector<Suspect> suspects;  // the best first; a place without evidence is absent
  // The number of leading suspects that stand out from the others. 0 means "unknown".
  std::size_t likely = 0;
  Signal leading_signal = Signal::down;  // the weightiest evidence of the first suspect
  // Whether the clients began markedly more requests when the incident began.
  bool has_surge = false;
};

Ranking rank_suspects(const Telemetry& telemetry, const Objective& objective,
                      const Incident& incident);

}  // namespace ballast::diagnosis
