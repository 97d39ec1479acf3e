// Names the rules that operators seldom expect, in a run in which they have affected jobs.
#pragma once

#include <cstdint>

#include "sim/run/run_view.h"

namespace ballast {

class DecidingDefaults final : public OperationListener {
 public:
  explicit DecidingDefaults(const RunView& run) : run_(run) {}

  // Only a recorded run has findings, and random faults are nobody's expectation.
  bool is_wanted() const;
  void on_operation(const HistoryLine& line) override;
  Report report() const;

 private:
  RunView run_;
  NodeId silent_peer_;  // A job has first timed out at this node while it was without power.
  NodeId dead_target_;  // A client has first lost a job at this server of several, which was down.
  std::uint64_t errors_not_retried_ = 0;
  std::uint64_t ended_jobs_ = 0;
  std::uint64_t slow_jobs_ = 0;  // These have taken longer than workload.retry_after.
};

}  // namespace ballast
