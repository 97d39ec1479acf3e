// Tells the rolling restarts of a run which nodes have caught up, and reports the stops and the
// restarts that the end of the run has cut off.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "sim/run/run_check.h"

namespace ballast {

class PlannedRestarts {
 public:
  explicit PlannedRestarts(const RunContext& run) : run_(run) {}

  // Lets each rolling restart go on whose wait is over. Call this after each event.
  void advance();
  // Notes what is still under way. Call this once, before the liveness check heals any node.
  void end_duration();
  // Adds the findings, notes and reasons to the outcome. REQUIRES end_duration().
  void report();

 private:
  // Says what a rolling restart waits for, as a code and as a clause about its latest node.
  struct Awaited {
    std::string_view code;
    std::string_view clause;
  };

  const CatchUpTracker& log_of(NodeId node) const;
  bool has_caught_up(NodeId node) const;
  Awaited awaited_by(const Rollout& rollout) const;
  std::size_t entry_of(const Rollout& rollout) const;
  void report_unfinished_stop();
  void note_overlapping_rollouts();
  void report_rollouts();

  RunContext run_;
  std::vector<Awaited> awaited_by_rollouts_;  // The order is that of FaultInjector::rollouts().
};

}  // namespace ballast
