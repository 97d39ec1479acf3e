// Wing and Gong's search for a linearization ("Testing and verifying concurrent objects", 1993)
// with Lowe's cache of configurations ("Testing for linearizability", 2017). The search walks along
// the events of one object. It branches only where an operation returns that has not yet taken
// effect (just-in-time linearization), so its cost follows concurrency rather than length. It runs
// depth first, because breadth first would keep every open order.
//
// - Read-only ("pure") operations take effect as early as possible.
// - Unknown operations never return. Among identical ones, the earliest take effect first.
// - A configuration is pruned by one that used a subset of its unknown operations.
// - Open operations form a bit set, so memory follows concurrency.
// - The rules of the model merge equivalent states and prune useless steps.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "sim/history/linearizability/configurations.h"
#include "sim/history/linearizability/object.h"
#include "sim/history/linearizability/search.h"

namespace ballast::history {

// The part of a search that does not depend on the model. All models share one compiled copy.
class SearchState : public AnySearch {
 public:
  ~SearchState() override;
  std::vector<std::uint32_t> witness() const override { return in_operations(path_); }
  // Among many unknown operations, one configuration takes thousands of comparisons and candidates.
  // These count too, so that a limit on this number is a limit on the time.
  std::uint64_t nodes() const final { return nodes_ + (seen_.comparisons() + considered_) / 32; }

 protected:
  // A configuration at which the search branches, and what is left to try there.
  struct Frame {
    std::uint32_t position = 0;
    std::uint32_t state = 0;
    std::uint32_t used = 0;
    std::uint32_t path = 0;        // length of path_
    std::uint32_t candidates = 0;  // offset into candidates_
    std::uint32_t next = 0;
  };
  struct Candidate {
    std::uint32_t urgency = 0;
    std::uint32_t step = 0;
  };
  struct Kind {
    std::vector<std::uint32_t> members;  // identical unknown operations, by call
    std::uint32_t called = 0;
    std::uint32_t until = 0;  // the last position at which it is of use
  };
  struct Expiry {
    std::uint32_t until = 0;
    std::uint32_t kind = 0;
  };
  static constexpr std::size_t max_states = 8;

  static std::uint64_t bit(std::uint32_t place) { return std::uint64_t{1} << (place % 64); }
  const ObjectStep& step(std::uint32_t index) const { return object_.steps[index]; }
  bool is_done(std::uint32_t place) const { return (done_[place / 64] & bit(place)) != 0; }

  explicit SearchState(bool track);
  void allocate();           // sizes all arrays for object_
  void schedule_expiries();  // REQUIRES Kind::until to be set
  // Makes the current configuration a branching point. Returns false if it was visited before.
  bool push_frame();
  void pop_frame();
  void sort_candidates(std::size_t begin);
  void use(std::uint32_t kind);  // counts one more unknown operation of this kind as done
  void remember();               // records the furthest position, for stuck()
  std::uint64_t state_bytes() const;
  std::vector<std::uint32_t> in_operations(const std::vector<std::uint32_t>& steps) const;

  void close(std::uint32_t index) {
    const ObjectStep& s = step(index);
    if (s.returned == never) {
      if (--kinds_[s.place].called == 0) active_[s.place / 64] &= ~bit(s.place);
      return;
    }
    open_[s.place / 64] &= ~bit(s.place);
    open_pure_[s.place / 64] &= ~bit(s.place);
  }
  // Deactivates the unknown operations that can no longer be useful.
  void expire() {
    for (; expired_ < expiries_.size() && expiries_[expired_].until < position_; ++expired_) {
      const std::uint32_t kind = expiries_[expired_].kind;
      active_[kind / 64] &= ~bit(kind);
    }
  }

  void mark(std::uint32_t index) {
    done_[step(index).place / 64] |= bit(step(index).place);
    path_.push_back(index);
  }
  template <class F>
  void each_undone(const std::vector<std::uint64_t>& among, F f) {
    for (std::uint32_t word = 0; word < words_; ++word) {
      for (std::uint64_t rest = among[word] & ~done_[word]; rest != 0; rest &= rest - 1) {
        f(at_[word * 64 + static_cast<std::uint32_t>(std::countr_zero(rest))]);
      }
    }
  }

  Object object_;
  std::uint32_t words_ = 0;
  bool track_ = false;
  bool begun_ = false;
  SearchStatus answer_ = SearchStatus::running;

  // The current configuration.
  std::uint32_t position_ = 0;
  std::uint32_t state_ = 0;
  std::uint32_t used_ = UsedSets::empty;
  std::vector<std::uint64_t> done_;       // by place
  std::vector<std::uint32_t> at_;         // the step at each place
  std::vector<std::uint64_t> open_;       // by place
  std::vector<std::uint64_t> open_pure_;  // the read-only subset of open_
  std::vector<Kind> kinds_;
  std::vector<std::uint64_t> active_;  // kinds that were called and may be of use
  std::vector<Expiry> expiries_;       // by time
  std::size_t expired_ = 0;            // the number of expiries passed
  std::vector<std::uint32_t> path_;    // what took effect, in order

  std::vector<Frame> frames_;
  std::vector<std::uint64_t> saved_;  // done_ of each frame
  std::vector<Candidate> candidates_;
  Configurations seen_{0};
  UsedSets sets_;
  std::uint64_t nodes_ = 0;
  std::uint64_t considered_ = 0;
  std::uint64_t limit_ = 0;
  std::uint64_t max_bytes_ = 0;

  std::uint32_t deepest_ = 0;
  bool deepest_kept_ = false;
  std::vector<std::uint32_t> deepest_path_;
  std::vector<std::uint32_t> deepest_states_;
};

// RegisterRules documents the functions that `Rules` must have.
template <class Rules>
class Search final : public SearchState {
 public:
  // `track`: whether to remember where it got stuck.
  Search(const History& history, const std::vector<std::uint32_t>& operations, bool track = false)
      : Search(history, operations, Rules(history, operations), track) {}
  Search(const History& history, const std::vector<std::uint32_t>& operations, Rules rules,
         bool track)
      : SearchState(track), rules_(std::move(rules)) {
    std::vector<std::uint32_t> kept;
    for (const std::uint32_t index : operations) {
      if (!rules_.drops(history.operations[index])) kept.push_back(index);
    }
    object_ = make_object(history, kept);
    rules_.prepare(object_);
    allocate();
    for (Kind& kind : kinds_) kind.until = rules_.useful_until(kind.members.front());
    schedule_expiries();
    state_ = rules_.initial();
  }

  SearchStatus run(std::uint64_t more, std::uint64_t bytes) override {
    if (answer_ != SearchStatus::running) return answer_;
    limit_ = nodes() + more;
    max_bytes_ = bytes;
    if (!begun_) {
      begun_ = true;
      apply_pure();
      if (arrive()) return answer_;
    }
    while (nodes() < limit_) {
      if (frames_.empty()) return answer_ = SearchStatus::no;
      if (!try_next()) continue;
      if (arrive()) return answer_;
    }
    return SearchStatus::running;
  }

  Stuck stuck() const override {
    Stuck stuck;
    stuck.operation = object_.steps[object_.events[deepest_].step].operation;
    stuck.order = in_operations(deepest_path_);
    for (const std::uint32_t state : deepest_states_) {
      stuck.states.push_back(rules_.say(state));
      const std::uint32_t awaited = rules_.awaited(state, deepest_);
      if (stuck.awaited != never || awaited == never) continue;
      stuck.awaited = object_.steps[awaited].operation;
    }
    return stuck;
  }
  std::uint64_t bytes() const override { return state_bytes() + rules_.bytes(); }

 private:
  // --- The events ----------------------------------------------------------------------------

  void open(std::uint32_t index) {
    const ObjectStep& s = step(index);
    if (s.returned == never) {
      ++kinds_[s.place].called;
      active_[s.place / 64] |= bit(s.place);
      return;
    }
    at_[s.place] = index;
    open_[s.place / 64] |= bit(s.place);
    if (rules_.pure(index)) open_pure_[s.place / 64] |= bit(s.place);
  }
  void rewind(std::uint32_t position) {
    while (position_ > position) {
      const ObjectEvent& event = object_.events[--position_];
      event.is_return ? open(event.step) : close(event.step);
    }
    for (; expired_ > 0 && expiries_[expired_ - 1].until >= position_; --expired_) {
      const std::uint32_t kind = expiries_[expired_ - 1].kind;
      if (kinds_[kind].called > 0) active_[kind / 64] |= bit(kind);
    }
  }
  // Applies every open read-only operation that is legal in the current state.
  void apply_pure() {
    each_undone(open_pure_, [&](std::uint32_t index) {
      std::uint32_t state = state_;
      if (rules_.apply(index, state)) mark(index);
    });
  }

  // Walks to the next return of an operation that has not taken effect. False at the end.
  bool advance() {
    for (; position_ < object_.events.size(); ++position_) {
      const ObjectEvent& event = object_.events[position_];
      const ObjectStep& s = step(event.step);
      if (event.is_return) {
        if (!is_done(s.place)) return true;
        done_[s.place / 64] &= ~bit(s.place);
        close(event.step);
      } else {
        open(event.step);
        if (s.returned == never || !rules_.pure(event.step)) continue;
        std::uint32_t state = state_;
        if (rules_.apply(event.step, state)) mark(event.step);
      }
    }
    return false;
  }

  // --- The search ----------------------------------------------------------------------------

  // Advances to the next branching point. Returns true if the search is finished.
  bool arrive() {
    if (!advance()) {
      answer_ = SearchStatus::yes;
      return true;
    }
    state_ = rules_.canonical(state_, position_);
    if ((++nodes_ & 1023) == 0 || seen_.growth() > (std::uint64_t{1} << 20)) {
      if (bytes() + seen_.growth() > max_bytes_) {
        answer_ = SearchStatus::out_of_memory;
        return true;
      }
    }
    if (push_frame()) collect();
    return false;
  }

  void consider(std::uint32_t index, std::uint32_t returning) {
    std::uint32_t state = state_;
    if (!rules_.apply(index, state)) return;
    state = rules_.canonical(state, position_);
    if (index != returning && rules_.useless(index, state)) return;
    if (!rules_.may_go(state_, state, index, position_)) return;
    candidates_.push_back({rules_.urgency(index, returning), index});
  }

  void consider_kind(std::uint32_t kind, std::uint32_t returning) {
    ++considered_;
    const std::uint32_t used = sets_.count(used_, kind);
    if (used < kinds_[kind].called) consider(kinds_[kind].members[used], returning);
  }

  // Collects the operations that can take effect next, in the order in which to try them.
  void collect() {
    const std::uint32_t returning = object_.events[position_].step;
    const std::size_t begin = candidates_.size();
    bool looks = false;
    each_undone(open_pure_, [&](std::uint32_t) { looks = true; });
    if (!looks && rules_.only_itself(returning)) {
      consider(returning, returning);
      return;
    }
    each_undone(open_, [&](std::uint32_t index) { consider(index, returning); });
    expire();
    if (rules_.knows_kinds()) {
      for (const std::uint32_t kind : rules_.kinds_at(state_)) {
        if ((active_[kind / 64] & bit(kind)) != 0) consider_kind(kind, returning);
      }
    } else {
      for (std::uint32_t word = 0; word < active_.size(); ++word) {
        for (std::uint64_t rest = active_[word]; rest != 0; rest &= rest - 1) {
          consider_kind(word * 64 + static_cast<std::uint32_t>(std::countr_zero(rest)), returning);
        }
      }
    }
    if (candidates_.size() > begin + 1) sort_candidates(begin);
  }

  // Takes the next candidate of the last frame. False if it has none left.
  bool try_next() {
    Frame& frame = frames_.back();
    if (frame.next == candidates_.size()) {
      pop_frame();
      return false;
    }
    rewind(frame.position);
    path_.resize(frame.path);
    std::copy(saved_.end() - words_, saved_.end(), done_.begin());
    state_ = frame.state;
    used_ = frame.used;
    const std::uint32_t index = candidates_[frame.next++].step;
    if (rules_.overwrites(index)) {
      each_undone(open_, [&](std::uint32_t other) {
        if (other != index && rules_.absorbed(other, position_)) mark(other);
      });
    }
    rules_.apply(index, state_);
    state_ = rules_.canonical(state_, position_);
    if (step(index).returned == never) {
      if (!rules_.knows_kinds()) use(step(index).place);
      path_.push_back(index);
    } else {
      mark(index);
    }
    apply_pure();
    return true;
  }

  Rules rules_;
};

}  // namespace ballast::history
