// Reports the stops and the rolling restarts that the end of the run has cut off.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

class PlannedRestarts {
 public:
  explicit PlannedRestarts(const RunView& run) : run_(run) {}

  // Notes what is still under way. Call this once, before the liveness check heals any node.
  Report end_duration();
  // REQUIRES end_duration().
  Report report() const;

 private:
  // Says what a rolling restart waits for, as a code and as a clause about its latest node.
  struct Awaited {
    std::string_view code;
    std::string_view clause;
  };

  Awaited awaited_by(const Rollout& rollout) const;
  std::size_t entry_of(const Rollout& rollout) const;
  Report report_unfinished_stop() const;
  std::optional<Note> overlapping_rollouts() const;

  RunView run_;
  std::vector<Awaited> awaited_by_rollouts_;  // The order is that of FaultInjector::rollouts().
};

}  // namespace ballast
