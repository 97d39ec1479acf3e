// Runs a workload without clients, such as a test template. Like the fault injector, a driver
// stands outside the world: no fault hits it, and it reaches every node at once. The nodes
// themselves state Invoked and Returned for the work that it gives them.
#pragma once

#include <memory>

#include "sim/fault/injector.h"

namespace ballast {

struct ProgramTallies;

class WorkloadDriver {
 public:
  virtual ~WorkloadDriver() = default;
  virtual std::unique_ptr<WorkloadDriver> clone() const = 0;

  // These pass on each fact and each crash, in all phases of a run.
  virtual void hear(const StatedFact& heard) = 0;
  virtual void crashed(NodeId node) = 0;

  // Does all that is due. Within the scenario's duration, this is called after the boot, after each
  // event, after faults have acted, and at next_at().
  virtual void act(World& world, FaultInjector& injector) = 0;
  // Returns a time after that of the last act(), or Time::max().
  virtual Time next_at() const = 0;

  // Adds what no node has counted.
  virtual void add_to(ProgramTallies& tallies) const = 0;
};

}  // namespace ballast
