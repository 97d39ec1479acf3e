#include "sim/history/linearizability/branches.h"

#include <algorithm>

#include "sim/base/sort.h"

namespace ballast::history {

// Most branches have few candidates. Insertion sort orders those without allocating.
void Branches::sort_several_candidates() {
  constexpr std::size_t few = 64;
  const std::span<Candidate> all = std::span(candidates_).subspan(frames_.back().first_candidate);
  if (all.size() > few)
    return sort_by(all, [](const Candidate& each) -> std::uint32_t { return each.urgency; });
  for (std::size_t i = 1; i < all.size(); ++i) {
    const Candidate next = all[i];
    std::size_t at = i;
    for (; at > 0 && next.urgency < all[at - 1].urgency; --at) all[at] = all[at - 1];
    all[at] = next;
  }
}

std::uint64_t Branches::bytes() const {
  return frames_.capacity() * sizeof(Frame) + done_.capacity() * sizeof(done_[0]) +
         candidates_.capacity() * sizeof(Candidate);
}

void FurthestReturn::visit(Position position, StateIndex state) {
  constexpr std::size_t max_states = 8;
  if (!position_.exists() || position > position_) {
    position_ = position;
    states_.clear();
    has_order_ = false;
  }
  if (position == position_ && states_.size() < max_states &&
      std::ranges::count(states_, state) == 0)
    states_.push_back(state);
}

// Copying the order at each new record would take quadratic time, so it waits until now.
void FurthestReturn::leave(Position position, std::span<const StepIndex> order) {
  if (has_order_ || position != position_) return;
  order_.assign(order.begin(), order.end());
  has_order_ = true;
}

}  // namespace ballast::history
