// Adds up the time for which the workers of each server are busy; see Process::busy_share().
#pragma once

#include <vector>

#include "sim/base/wide.h"
#include "sim/kernel/world.h"
#include "sim/run/usage.h"

namespace ballast {

class BusyWorkers {
 public:
  static constexpr OccurrenceMask occurrences =
      mask_of(OccurrenceKind::received) | mask_of(OccurrenceKind::fired) |
      mask_of(OccurrenceKind::crashed) | mask_of(OccurrenceKind::booted);

  // Begins to count now.
  BusyWorkers(std::uint32_t servers, const World& world);

  void see(const Occurrence& seen, const World& world);
  // Takes the result of busy_since(), which estimates the workers from requests and capacity. That
  // leaves out their waiting for calls, and stays only for servers that do not show their workers.
  void replace_estimates(std::vector<BusyResources>& servers, const World& world) const;

 private:
  // Shares are in millionths.
  struct Server {
    Time since;
    std::uint64_t share = 0;
    Wide busy = 0;  // Sums up the share over the nanoseconds before `since`.

    void set_share(std::uint64_t next, Time at);
  };

  Time begun_;
  std::vector<Server> servers_;
  // A message or a timer is seen before its handler runs, so its node is read one occurrence later.
  NodeId last_node_;
  Time last_at_;
};

}  // namespace ballast
