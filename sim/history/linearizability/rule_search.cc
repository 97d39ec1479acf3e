#include "sim/history/linearizability/rule_search.h"

#include <span>

#include "sim/base/sort.h"

namespace ballast::history {

SearchState::SearchState(bool track) : track_(track) {}
SearchState::~SearchState() = default;

void SearchState::allocate() {
  words_ = (object_.places + 63) / 64;
  seen_ = Configurations(words_);
  done_.assign(words_, 0);
  at_.assign(object_.places, 0);
  open_.assign(words_, 0);
  open_pure_.assign(words_, 0);
  for (const ObjectStep& step : object_.steps) {
    if (step.returned == never) {
      kinds_.resize(std::max<std::size_t>(kinds_.size(), step.place + 1));
    }
  }
  for (std::uint32_t i = 0; i < object_.steps.size(); ++i) {
    if (object_.steps[i].returned == never) {
      kinds_[object_.steps[i].place].members.push_back(i);
    }
  }
  active_.assign((kinds_.size() + 63) / 64, 0);
}

void SearchState::schedule_expiries() {
  for (std::uint32_t kind = 0; kind < kinds_.size(); ++kind) {
    if (kinds_[kind].until != never) expiries_.push_back({kinds_[kind].until, kind});
  }
  sort_by(expiries_, [](const Expiry& each) { return each.until; });
}

bool SearchState::push_frame() {
  if (track_) remember();
  if (!seen_.add(position_, state_, done_.data(), used_, sets_)) return false;
  Frame frame;
  frame.position = position_;
  frame.state = state_;
  frame.used = used_;
  frame.path = static_cast<std::uint32_t>(path_.size());
  frame.candidates = static_cast<std::uint32_t>(candidates_.size());
  frame.next = frame.candidates;
  frames_.push_back(frame);
  saved_.insert(saved_.end(), done_.begin(), done_.end());
  return true;
}

void SearchState::pop_frame() {
  const Frame& frame = frames_.back();
  if (track_ && !deepest_kept_ && frame.position == deepest_) {
    deepest_path_.assign(path_.begin(), path_.begin() + frame.path);
    deepest_kept_ = true;
  }
  candidates_.resize(frame.candidates);
  saved_.resize(saved_.size() - words_);
  frames_.pop_back();
}

// Most frames have few candidates. Insertion sort orders those without allocating.
void SearchState::sort_candidates(std::size_t begin) {
  constexpr std::size_t few = 64;
  const std::span<Candidate> all = std::span(candidates_).subspan(begin);
  if (all.size() > few) return sort_by(all, [](const Candidate& each) { return each.urgency; });
  for (std::size_t i = 1; i < all.size(); ++i) {
    const Candidate next = all[i];
    std::size_t at = i;
    for (; at > 0 && next.urgency < all[at - 1].urgency; --at) all[at] = all[at - 1];
    all[at] = next;
  }
}

void SearchState::use(std::uint32_t kind) {
  used_ = sets_.with(used_, kind, [this](std::uint32_t other) {
    return expired_ > 0 && kinds_[other].until < position_;
  });
}

void SearchState::remember() {
  if (position_ > deepest_ || nodes_ == 1) {
    deepest_ = position_;
    deepest_kept_ = false;
    deepest_states_.clear();
  }
  if (position_ != deepest_ || deepest_states_.size() == max_states) return;
  if (std::find(deepest_states_.begin(), deepest_states_.end(), state_) == deepest_states_.end()) {
    deepest_states_.push_back(state_);
  }
}

std::uint64_t SearchState::state_bytes() const {
  return seen_.bytes() + sets_.bytes() + frames_.capacity() * sizeof(Frame) +
         saved_.capacity() * 8 + candidates_.capacity() * 8 + path_.capacity() * 4 +
         object_.steps.capacity() * sizeof(ObjectStep) +
         object_.events.capacity() * sizeof(ObjectEvent);
}

std::vector<std::uint32_t> SearchState::in_operations(
    const std::vector<std::uint32_t>& steps) const {
  std::vector<std::uint32_t> operations;
  for (const std::uint32_t each : steps) operations.push_back(step(each).operation);
  return operations;
}

}  // namespace ballast::history
