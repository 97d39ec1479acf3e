#include "sim/run/simulation.h"

#include <vector>

#include "sim/scenario/programs.h"

namespace ballast {

Simulation::Simulation(const Scenario& scenario, const RunDemands& demands,
                       const RunOptions& options)
    : world(build_world(scenario)),
      injector(scenario.faults, scenario.named_groups(), scenario.seed),
      driver(scenario.has_template() ? programs().make_driver(scenario) : nullptr),
      observer(scenario, demands, options, injector) {
  observer.inform(driver.get());
}

Simulation::Simulation(const World& its_world, const FaultInjector& its_injector,
                       const RunObserver& its_observer, const WorkloadDriver* its_driver)
    : world(its_world),
      injector(its_injector),
      driver(its_driver != nullptr ? its_driver->clone() : nullptr),
      observer(its_observer, injector) {
  observer.inform(driver.get());
  world.observe(&observer);
}

void Simulation::boot() {
  world.observe(&observer);
  world.boot();
  if (driver) driver->act(world, injector);
  observer.after_step(world);
}

// The driver may have let faults resume, so the injector acts after it.
Simulation::Step Simulation::step_with_driver(Time limit) {
  const Time due = driver->next_at();
  Step done = step_world(std::min(limit, due));
  if (done == Step::idle) {
    if (due > limit || due == Time::max()) return done;
    world.advance(due);
    done = Step::faults;
  }
  if (!observer.violations().empty()) return done;
  driver->act(world, injector);
  inject_faults();
  observer.after_step(world);
  return done;
}

void Simulation::inject_faults() {
  observer.update_leaders(world);  // A fault may wait for the role that the last event has given.
  injector.act(world);
  if (injector.rollouts().empty()) return;
  std::vector<NodeId> behind = injector.nodes_to_catch_up();
  std::erase_if(behind, [this](NodeId node) { return observer.has_caught_up(node, world.now()); });
  injector.continue_rollouts(world, behind);
}

}  // namespace ballast
