// The check `liveness`: after the faults, the system works again. Each way to heal has a file.
#pragma once

#include <memory>

#include "sim/run/run_check.h"

namespace ballast {

// Measures what a wait has cost, in allowances. A stuck system may stay busy for ever, and a stuck
// program often sends and saves ever more. An allowance is twenty times the events of the run
// before the wait, or ten times the bytes of its programs.
class WaitCost {
 public:
  static constexpr std::uint64_t most = 5;  // no wait goes on beyond this

  explicit WaitCost(const World& world)
      : world_(world), events_(world.counters().events), bytes_(bytes_exchanged()) {}
  std::uint64_t in_events() const;
  std::uint64_t in_bytes() const;

 private:
  std::uint64_t bytes_exchanged() const;

  const World& world_;
  std::uint64_t events_;
  std::uint64_t bytes_;
};

// These REQUIRE that the scenario asks for the check.
Duration liveness_limit(const Scenario& scenario);
std::unique_ptr<RunCheck> make_scheduled_liveness(const RunContext& run);
std::unique_ptr<RunCheck> make_core_liveness(const RunContext& run);
std::unique_ptr<RunCheck> make_all_liveness(const RunContext& run);

}  // namespace ballast
