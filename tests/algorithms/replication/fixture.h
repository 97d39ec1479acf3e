// Runs the shipped scenarios of replication with other settings.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace ballast::replication {

inline const std::string replica = "nodes.replica.config.";
inline const std::string store = "nodes.store.config.";

inline Scenario shipped(const std::string& name, const std::vector<std::string>& settings = {}) {
  return load_file("scenarios/replication/" + name + ".json", settings);
}

// The bounds of a shipped scenario do not apply with other settings.
inline RunOutcome held(const std::string& name, std::vector<std::string> settings = {}) {
  settings.emplace_back("expect=null");
  RunOutcome outcome = run(shipped(name, settings));
  REQUIRE(outcome.verdict == Verdict::held);
  return outcome;
}

// Durations are in milliseconds.
inline double metric(const RunOutcome& outcome, std::string_view name) {
  const MetricValue found = outcome.metrics.others.of(name);
  REQUIRE(found.is_observed());
  return static_cast<double>(found.value) / (unit_of(name) == MetricUnit::count ? 1 : 1e6);
}

}  // namespace ballast::replication
