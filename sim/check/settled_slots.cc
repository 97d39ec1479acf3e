#include "sim/check/settled_slots.h"

#include "sim/base/sort.h"

namespace ballast {

std::vector<std::pair<Slot, Slot>> SettledSlots::snapshot(NodeId node, Slot slot) {
  windows_[node].first = slot.value;
  decided(node, slot);
  std::vector<std::pair<Slot, Slot>> settled;
  if (slot.value < examined_until_ + 2 * margin) return settled;
  std::vector<Window> windows(windows_.begin(), windows_.end());
  sort_by(windows, [](const Window& each) { return each.first; });
  std::uint64_t from = examined_until_;
  for (const Window& each : windows) {
    if (each.first > from + margin) {
      // A SlotTable frees only whole chunks, so ranges must meet at a multiple of its chunk size.
      constexpr std::uint64_t alignment = 1024;
      examined_until_ = (each.first - margin) / alignment * alignment;
      if (from < examined_until_) settled.emplace_back(Slot{from}, Slot{examined_until_});
    }
    from = std::max(from, each.last + margin);
  }
  return settled;
}

}  // namespace ballast
