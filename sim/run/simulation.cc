#include "sim/run/simulation.h"

#include <vector>

namespace ballast {

Simulation::Simulation(const Scenario& scenario, const RunDemands& demands,
                       const RunOptions& options)
    : world(build_world(scenario)),
      injector(scenario.faults, scenario.named_groups(), scenario.seed),
      observer(scenario, demands, options, injector) {}

Simulation::Simulation(const World& its_world, const FaultInjector& its_injector,
                       const RunObserver& its_observer)
    : world(its_world), injector(its_injector), observer(its_observer, injector) {
  world.observe(&observer);
}

void Simulation::boot() {
  world.observe(&observer);
  world.boot();
  observer.after_step(world);
}

void Simulation::inject_faults() {
  observer.update_leaders(world);  // A fault may wait for the role that the last event has given.
  injector.act(world);
  if (injector.rollouts().empty()) return;
  std::vector<NodeId> behind = injector.nodes_to_catch_up();
  std::erase_if(behind, [this](NodeId node) { return observer.has_caught_up(node); });
  injector.continue_rollouts(world, behind);
}

}  // namespace ballast
