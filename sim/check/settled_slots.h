// Finds the slots of a replicated log that no node will come back to.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/fact.h"

namespace ballast {

// A node can still report on the slots from its snapshot, where a restart begins, to the end of its
// log. The slots that lie more than `margin` from this window for every node of the group are
// settled, and the checks may forget them.
//
// For example, n3 stays down with the slots 20,000 to 21,000, while the others take snapshots at
// 100,000. The slots from about 29,000 to 91,000 are then settled, but n3's window stays open.
class SettledSlots {
 public:
  // Covers the entries that a node keeps behind its snapshot (etcd: 5,000), and those that it has
  // not applied yet.
  static constexpr std::uint64_t margin = 8192;

  void decided(NodeId node, Slot slot) {
    std::uint64_t& last = windows_[node].last;
    last = std::max(last, slot.value);
  }
  // Records the node's snapshot. Returns the half-open ranges of slots that checks may now forget.
  std::vector<std::pair<Slot, Slot>> snapshot(NodeId node, Slot slot);

 private:
  struct Window {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  PerNode<Window> windows_;
  std::uint64_t examined_until_ = margin;  // Every earlier slot is settled, or stays open forever.
};

}  // namespace ballast
