#include "sim/run/settled_slots.h"

#include "sim/base/sort.h"

namespace ballast {

std::vector<std::pair<Slot, Slot>> SettledSlots::snapshot(NodeId node, Slot slot) {
  windows_[node].first = slot.value;
  decided(node, slot);
  std::vector<std::pair<Slot, Slot>> settled;
  if (slot.value < examined_ + 2 * margin) return settled;
  std::vector<Window> windows(windows_.begin(), windows_.end());
  sort_by(windows, [](const Window& each) { return each.first; });
  std::uint64_t from = examined_;
  for (const Window& each : windows) {
    if (each.first > from + margin) {
      // Tables forget whole chunks, so ranges must meet at a round number.
      examined_ = (each.first - margin) / 1024 * 1024;
      if (from < examined_) settled.emplace_back(Slot{from}, Slot{examined_});
    }
    from = std::max(from, each.last + margin);
  }
  return settled;
}

}  // namespace ballast
