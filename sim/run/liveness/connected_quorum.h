// Tracks whether the active faults leave enough nodes to make progress.
#pragma once

#include <cstdint>

#include "sim/run/run_check.h"

namespace ballast {

// A connected quorum is a quorum of the voters of each group. Its nodes are up, are not paused, and
// can exchange messages with each other and with one client.
class ConnectedQuorum {
 public:
  // Returns whether a connected quorum exists. Call this after every event.
  bool update(const RunView& run);

  // The time of the last change to links, nodes or voters.
  Time since() const { return last_change_at_; }
  // Whether a client has begun an operation since that change.
  bool has_requests() const { return has_requests_; }
  // Returns the result of the last update().
  bool exists() const { return exists_; }

 private:
  std::uint64_t seen_changes_ = ~std::uint64_t{0};
  std::uint64_t invoked_before_change_ = 0;
  Time last_change_at_;
  bool exists_ = false;
  bool has_requests_ = false;
};

}  // namespace ballast
