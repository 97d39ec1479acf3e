// Shows a run that is under way to its checks, metrics and explainers. None can change it.
#pragma once

#include "sim/run/run.h"
#include "sim/run/simulation.h"

namespace ballast {

// Says whether a run has ended before its scenario does.
struct RunStatus {
  bool is_stopped = false;    // A property is violated, or the run is cut short.
  bool is_cut_short = false;  // A budget, an interrupt or `until` has stopped the run.
  bool is_interrupted = false;
  // The time at which precise statistics or budget.duration_events ended the scenario's duration.
  // That does not stop the run: the checks still get their later phases.
  std::optional<Time> duration_ended_at;
};

struct RunView {
  const Scenario& scenario;
  const RunDemands& demands;
  const RunOptions& options;
  const RunStatus& status;
  const Simulation& simulation;
  const World& world = simulation.world;
  const FaultInjector& injector = simulation.injector;
  const RunObserver& observer = simulation.observer;

  // Only a recorded run has findings, so that they cost a sweep nothing.
  bool is_recorded() const { return options.is_recorded(); }

  // Returns null unless the node is a server.
  const NodeGroup* group_of(NodeId node) const {
    const std::size_t index = observer.group_of(node);
    return node && index < scenario.groups.size() ? &scenario.groups[index] : nullptr;
  }
  // These two REQUIRE one of the scenario's groups.
  std::size_t index_of(const NodeGroup& group) const {
    return static_cast<std::size_t>(&group - scenario.groups.data());
  }
  const std::vector<NodeId>& nodes_in(const NodeGroup& group) const {
    return observer.voters()[index_of(group)].members();
  }
};

// Returns the members of the outcome that only count what has happened.
RunOutcome counts_of(const RunView& run);

}  // namespace ballast
