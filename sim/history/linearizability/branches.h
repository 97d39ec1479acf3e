// What a depth-first search must remember: where it can go back to, and how far it has come.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sim/base/assert.h"
#include "sim/history/linearizability/configurations.h"

namespace ballast::history {

// The stack of the configurations at which the search has branched, each with the operations that
// it has yet to try there.
class Branches {
 public:
  // `words` is the length of each Configuration::done.
  explicit Branches(std::size_t words) : words_(words) {}

  // `taken` counts the operations that have taken effect on the way to the configuration.
  void push(const Configuration& at, std::size_t taken) {
    SIM_ASSERT(frames_.empty() || frames_.back().taken < taken, "each branch takes an operation");
    frames_.push_back({at.position, at.state, at.used, static_cast<std::uint32_t>(taken),
                       static_cast<std::uint32_t>(candidates_.size()),
                       static_cast<std::uint32_t>(candidates_.size())});
    done_.insert(done_.end(), at.done.begin(), at.done.end());
  }
  void pop() {
    candidates_.resize(frames_.back().first_candidate);
    done_.resize(done_.size() - words_);
    frames_.pop_back();
  }
  bool empty() const { return frames_.empty(); }

  // The other members concern the last branch.
  Configuration configuration() const {
    const Frame& frame = frames_.back();
    return {frame.position, frame.state, std::span(done_).last(words_), frame.used};
  }
  std::size_t taken() const { return frames_.back().taken; }

  void add_candidate(StepIndex step, Position urgency) { candidates_.push_back({urgency, step}); }
  // Puts the candidate with the lowest urgency first, and keeps the order of equal ones.
  void sort_candidates() {
    if (candidates_.size() > frames_.back().first_candidate + 1) sort_several_candidates();
  }
  // The result is missing once all have been tried.
  StepIndex next_candidate() {
    std::uint32_t& next = frames_.back().next_candidate;
    return next == candidates_.size() ? StepIndex{} : candidates_[next++].step;
  }

  std::uint64_t bytes() const;

 private:
  struct Frame {
    Position position;
    StateIndex state;
    UsedSet used;
    std::uint32_t taken = 0;
    // Its candidates reach from the first one to those of the next frame.
    std::uint32_t first_candidate = 0;
    std::uint32_t next_candidate = 0;
  };
  struct Candidate {
    Position urgency;
    StepIndex step;
  };

  void sort_several_candidates();

  std::size_t words_;
  std::vector<Frame> frames_;
  std::vector<std::uint64_t> done_;  // This has `words_` words for each frame.
  std::vector<Candidate> candidates_;
};

// The furthest return that a search has reached, from which a failure is explained.
class FurthestReturn {
 public:
  void visit(Position position, StateIndex state);
  // The search gives up a branch. `order` has led to it.
  void leave(Position position, std::span<const StepIndex> order);

  // These REQUIRE a visit.
  Position position() const { return position_; }
  // Returns the first few of the states in which the search was there.
  const std::vector<StateIndex>& states() const { return states_; }
  // Returns one order that leads there. REQUIRES that the search has failed.
  const std::vector<StepIndex>& order() const { return order_; }

 private:
  Position position_;
  std::vector<StateIndex> states_;
  std::vector<StepIndex> order_;
  bool has_order_ = false;
};

}  // namespace ballast::history
