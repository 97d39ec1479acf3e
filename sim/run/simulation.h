// Joins a world with its faults and its observer. A copy is another future of the same run.
#pragma once

#include <algorithm>

#include "sim/run/metrics/catch_ups.h"
#include "sim/run/run_observer.h"

namespace ballast {

// The scenario must outlive a simulation and its copies.
class Simulation {
 public:
  // Builds the world, which the caller then boots.
  Simulation(const Scenario& scenario, const RunDemands& demands, const RunOptions& options);
  // Copies a simulation between two of its steps. The copy has no checks, no recorder and no
  // further listeners, and keeps no history. It follows faults, leaders, outages and catch-ups.
  Simulation(const Simulation& other);

  void boot();

  enum class Step : std::uint8_t { event, faults, idle };
  // Executes the next event, or lets the faults act that are due next. Faults come before the
  // events of the same instant. Returns `idle` if neither is due by the limit.
  [[gnu::always_inline]] Step step(Time limit) {
    if (driver) [[unlikely]]
      return step_with_driver(limit);
    return step_world(limit);
  }

  Time workload_start;
  World world;
  FaultInjector injector;
  std::unique_ptr<WorkloadDriver> driver;  // This is null unless the workload is a template.
  RunObserver observer;
  CatchUps catch_ups;  // A rolling restart waits for them.

 private:
  [[gnu::always_inline]] Step step_world(Time limit) {
    const Time faults_at = injector.next_at();
    Step done = Step::event;
    if (world.step(std::min(limit, faults_at - 1_ns))) {
      if (injector.is_waiting()) inject_faults();
    } else if (faults_at <= limit && faults_at != Time::max()) {
      world.advance(faults_at);
      inject_faults();
      done = Step::faults;
    } else {
      return Step::idle;
    }
    observer.after_step(world);
    if (observer.has_subscription_changed()) world.observe(&observer);
    return done;
  }

  Step step_with_driver(Time limit);
  void inject_faults();
};

}  // namespace ballast
