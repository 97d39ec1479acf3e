// The operations that may take effect at the position of a search: the known ones that are open,
// and the unknown ones that have been called. The search moves both sets forwards and backwards.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <span>
#include <vector>

#include "sim/base/assert.h"
#include "sim/history/linearizability/object.h"
#include "sim/history/linearizability/used_sets.h"

namespace ballast::history {

template <class I>
class BitSet {
 public:
  explicit BitSet(std::size_t size) : words_((size + 63) / 64) {}

  bool contains(I index) const { return (words_[index / 64] & bit(index)) != 0; }
  void insert(I index) { words_[index / 64] |= bit(index); }
  void erase(I index) { words_[index / 64] &= ~bit(index); }

  // These visit the members in ascending order. `visit` may change the sets at its own index.
  template <class Visit>
  void each(Visit visit) const {
    for (std::size_t word = 0; word < words_.size(); ++word) each_in(word, words_[word], visit);
  }
  template <class Visit>
  void each_except(const BitSet& other, Visit visit) const {
    for (std::size_t word = 0; word < words_.size(); ++word)
      each_in(word, words_[word] & ~other.words_[word], visit);
  }

  std::span<const std::uint64_t> words() const { return words_; }
  void assign(std::span<const std::uint64_t> words) { std::ranges::copy(words, words_.begin()); }

 private:
  static std::uint64_t bit(I index) { return std::uint64_t{1} << (index % 64); }
  template <class Visit>
  static void each_in(std::size_t word, std::uint64_t bits, Visit& visit) {
    for (; bits != 0; bits &= bits - 1)
      visit(I(word * 64 + static_cast<std::size_t>(std::countr_zero(bits))));
  }

  std::vector<std::uint64_t> words_;
};

// The known operations that have been called and have not returned. Each of them is either done,
// which means that it has taken effect, or waiting.
class OpenSteps {
 public:
  explicit OpenSteps(std::size_t places)
      : step_at_(places), open_(places), read_only_(places), done_(places) {}

  void open(StepIndex step, Place place, bool is_read_only) {
    SIM_ASSERT(!open_.contains(place), "a place holds one operation at a time");
    step_at_[place] = step;
    open_.insert(place);
    if (is_read_only) read_only_.insert(place);
  }
  void close(Place place) {
    open_.erase(place);
    read_only_.erase(place);
    done_.erase(place);
  }

  bool is_done(Place place) const { return done_.contains(place); }
  void set_done(Place place) {
    SIM_ASSERT(!done_.contains(place), "a known operation takes effect once");
    done_.insert(place);
  }
  // A search saves these words where it branches, and restores them when it comes back.
  std::span<const std::uint64_t> done() const { return done_.words(); }
  void restore_done(std::span<const std::uint64_t> words) { done_.assign(words); }

  template <class Visit>
  void each_waiting(Visit visit) const {
    open_.each_except(done_, [&](Place place) { visit(step_at_[place]); });
  }
  template <class Visit>
  void each_waiting_read(Visit visit) const {
    read_only_.each_except(done_, [&](Place place) { visit(step_at_[place]); });
  }

 private:
  ByIndex<Place, StepIndex> step_at_;
  BitSet<Place> open_;
  BitSet<Place> read_only_;  // This and `done_` are subsets of `open_`.
  BitSet<Place> done_;
};

// The unknown operations, by kind: how many have been called, and how many have taken effect.
class UnknownSteps {
 public:
  // `useful_until` has the last position at which each kind is of use, if there is one; see
  // Rule::expired_unknown.
  UnknownSteps(const Object& object, const ByIndex<KindIndex, Position>& useful_until);

  void call(KindIndex kind) {
    ++kinds_[kind].called;
    active_.insert(kind);
  }
  void take_back_call(KindIndex kind) {
    SIM_ASSERT(kinds_[kind].called > 0, "only a call that was made is taken back");
    if (--kinds_[kind].called == 0) active_.erase(kind);
  }

  // Visits the kinds that have been called, apart from most of those that have expired.
  template <class Visit>
  void each_active(Position position, Visit visit) {
    if (kinds_.size() == 0) return;
    follow_expiries(position);
    active_.each(visit);
  }
  bool is_called(KindIndex kind) const { return kinds_[kind].called > 0; }
  // Returns the earliest operation of this kind that is called, unused and not expired, if any.
  StepIndex next_unused(KindIndex kind, Position position) const {
    const Kind& all = kinds_[kind];
    if (all.useful_until < position) return {};
    const std::uint32_t used = sets_.count(used_, kind);
    return used < all.called ? all.members[used] : StepIndex{};
  }
  void use(KindIndex kind, Position position);

  // A search saves this where it branches, and restores it when it comes back.
  UsedSet used() const { return used_; }
  void restore_used(UsedSet used) { used_ = used; }
  const UsedSets& sets() const { return sets_; }

 private:
  struct Kind {
    std::vector<StepIndex> members;  // They are in the order of their calls.
    std::uint32_t called = 0;
    Position useful_until;
  };

  void follow_expiries(Position position);

  ByIndex<KindIndex, Kind> kinds_;
  BitSet<KindIndex> active_;
  std::vector<KindIndex> by_expiry_;  // This lacks the kinds that never expire.
  std::size_t expired_ = 0;           // So many of those were taken out of `active_`.
  UsedSets sets_;
  UsedSet used_ = UsedSets::empty;
};

}  // namespace ballast::history
