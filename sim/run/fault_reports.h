// Reports the faults that have not done what they were meant to: those that met no request, never
// ended or left the fault model, and the stops and rolling restarts that the run has cut off.
#pragma once

#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

class FaultReports final : public RunListener {
 public:
  explicit FaultReports(const RunView& run) : run_(run) {}

  // Whether this must listen, to find the faults that met no request. A script places its few
  // requests around the faults on purpose, and of random faults some often miss the requests.
  bool seeks_idle_faults() const;
  void line(const HistoryLine& line) override;

  // Notes what is still under way. Call this once, before the liveness check heals any node.
  Report end_duration();
  // These two REQUIRE end_duration().
  Report end_run() const;
  std::uint64_t idle_count() const { return idle_count_; }

 private:
  bool was_idle(Period period) const;
  void report_idle_faults(Report& report);

  const RunView run_;
  std::size_t faults_seen_ = 0;
  Time last_return_;
  // The periods without an open request, in the order of time. Only those in which a fault began
  // are kept, so that the list does not grow with the requests.
  std::vector<Period> idle_periods_;
  std::uint64_t idle_count_ = 0;
  Report unfinished_rollout_;  // This counts only if the run ends without a violation.
};

}  // namespace ballast
