// The check `liveness`: after the faults, the system works again. Each way to heal has a file.
#pragma once

#include <algorithm>
#include <memory>

#include "sim/load/history.h"
#include "sim/run/run_check.h"

namespace ballast {

// Measures what it has cost to simulate a wait, relative to the run before it.
//
// A deadline in simulated time does not bound that cost: a stuck system may stay busy forever, and
// a stuck program often sends and saves ever more. The unit is the "allowance": about twenty times
// the events of the run before the wait, or ten times the bytes that its programs have exchanged
// with the simulator.
class WaitCost {
 public:
  // A check gives up when its wait has cost this much.
  static constexpr std::uint64_t max_allowances = 5;

  explicit WaitCost(const World& world)
      : world_(world), events_before_(world.counters().events), bytes_before_(bytes_exchanged()) {}
  // These return the cost since construction, in allowances and rounded down. One allowance is
  // about twenty times the earlier events, or ten times the earlier bytes of external programs.
  std::uint64_t event_allowances_spent() const;
  std::uint64_t byte_allowances_spent() const;

 private:
  std::uint64_t bytes_exchanged() const;

  const World& world_;
  std::uint64_t events_before_;
  std::uint64_t bytes_before_;
};

// Tells the reader of a violation how a scenario demands less.
Note weaker_liveness_note();

// REQUIRES that the scenario asks for the check.
Duration liveness_limit(const Scenario& scenario);

// Whether the clients have asked for some kind of operation that has never succeeded.
bool has_starved_operation(const RunView& run);

// Each way to heal registers this. A scenario chooses at most one of them.
template <class Check, Heal Way>
inline constexpr RunCheckInfo liveness_check_info{
    Liveness::name, Liveness::doc, 30, [](const RunView& run) -> std::unique_ptr<RunCheck> {
      return run.scenario.check.heals(Way) ? std::make_unique<Check>(run) : nullptr;
    }};

// The first attempt and the first answer among the operations that began after the healing.
struct FirstAttemptAndAnswer {
  Time attempted_at = Time::max();
  Time answered_at = Time::max();

  void record(const HistoryLine& line, Time healed) {
    const ClientOperation& op = *line.operation;
    if (answered_at != Time::max() || op.invoked < healed) return;
    attempted_at = std::min(attempted_at, op.invoked);
    if (!line.invocation && op.outcome == Completion::ok) answered_at = op.returned;
  }
};

}  // namespace ballast
