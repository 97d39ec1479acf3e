// Metrics say what the clients saw, so they miss whatever happens while no client runs. For a
// metric with a selection, only the clients count that it selects.
#pragma once

#include <optional>
#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

class AbsentClients {
 public:
  AbsentClients(const RunView& run, const Metric& metric);
  // Returns one for each bound that the run judges.
  static std::vector<AbsentClients> for_bounds(const RunView& run);

  // Only faults stop and start clients.
  void after_faults();
  // Returns why a bound may have been met only because nobody asked: the clients have not come
  // back, or another fault has come in their absence. Call this at the end of the duration.
  std::optional<Note> why_blind() const;

 private:
  bool has_other_fault_in(const Period& absence) const;

  const RunView run_;
  std::vector<NodeId> clients_;
  // In these, none of those clients has run. One that goes on ends at Time::max().
  std::vector<Period> absences_;
  bool has_lost_client_ = false;
};

}  // namespace ballast
