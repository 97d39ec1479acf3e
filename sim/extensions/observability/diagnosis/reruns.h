// Confirms a cause as only a simulator can: takes a fault away and runs again.
#pragma once

#include "sim/extensions/observability/diagnosis/ranking.h"
#include "sim/run/run.h"
#include "sim/trials/worker_pool.h"

namespace ballast::diagnosis {

// Pairs of runs with and without one fault. All repeat the original run until that fault. The first
// pair keeps the original seed, and each other pair continues with a seed of its own.
struct FaultTest {
  std::size_t fault = 0;  // counts the faults that fired
  std::string_view kind = {};
  std::string text = {};  // "n2's disk stalled for 8.00 s at 4.000 s"
  std::vector<Place> places = {};
  bool alone = false;  // all other faults were taken away too
  std::uint64_t pairs = 0;
  std::uint64_t with = 0;  // runs that showed the symptom
  std::uint64_t without = 0;
  // Removal at least halves the count, and McNemar's exact test rules out chance.
  bool confirmed = false;
  // The incident needs the fault. But the fault had held from the start, without harm until a
  // surge or another fault came, so it is not confirmed as the cause.
  bool is_condition = false;
  // The incident begins without the fault too, but then has less than half of the bad requests.
  bool is_amplifier = false;
  std::uint64_t bad_with = 0;  // of an amplifier: the means of the runs
  std::uint64_t bad_without = 0;
};

struct Confirmation {
  std::vector<FaultTest> tests;  // in the order of the ranking
  Time until;                    // the reruns end ten intervals after the incident was evident
  std::size_t untested = 0;      // faults beyond max_tested
  std::size_t later = 0;         // faults after the incident was evident; no rerun has them
  static constexpr std::size_t max_tested = 12;
};

struct Question {
  const Telemetry& telemetry;
  const Objective& objective;
  const Incident& incident;
  const Ranking& ranking;
};

// Tests whether each fault is necessary for the incident. If none is, several may each suffice, so
// each is tested alone. REQUIRES that outcome and telemetry come from a run of the scenario.
Confirmation confirm(const Scenario& scenario, const RunOutcome& outcome, const Question& question,
                     std::uint64_t pairs, WorkerPool& pool);

// "n1", "n1 and n2", "n1, n2 and the clients".
std::string places_text(const std::vector<Place>& places, const Telemetry& telemetry);

}  // namespace ballast::diagnosis
