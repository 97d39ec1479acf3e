// The configurations that a search has visited; see Rule::visited_configurations.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "sim/history/linearizability/object.h"
#include "sim/history/linearizability/used_sets.h"

namespace ballast::history {

// All that decides how a search can go on. Each known operation that returns before the position
// has taken effect.
struct Configuration {
  Position position;
  StateIndex state;
  std::span<const std::uint64_t> done;  // See OpenSteps::done().
  UsedSet used;
};

// A hash table with open addressing. The configurations that differ only in `used` share a slot,
// and form a list.
class VisitedConfigurations {
 public:
  // `words` is the length of each Configuration::done. `skips_supersets` is
  // Rule::fewer_unknown_used.
  VisitedConfigurations(std::size_t words, bool skips_supersets)
      : words_(words), skips_supersets_(skips_supersets), slots_(64) {}

  // Returns false, and adds nothing, if a visited configuration makes this one needless.
  bool add(const Configuration& fresh, const UsedSets& sets) {
    if (taken_slots_ * 2 >= slots_.size()) grow();
    const std::uint64_t key = std::uint64_t{fresh.position} << 32 | fresh.state;
    std::size_t at = home_of(key, fresh.done);
    while (slots_[at].exists() &&
           (key_of(slots_[at]) != key || !std::ranges::equal(done_of(slots_[at]), fresh.done))) {
      at = (at + 1) & (slots_.size() - 1);
    }
    for (Entry entry = slots_[at]; entry.exists(); entry = next_of(entry)) {
      ++comparisons_;
      const UsedSet used = used_of(entry);
      if (skips_supersets_ ? sets.within(used, fresh.used) : used == fresh.used) return false;
    }
    if (!slots_[at].exists()) ++taken_slots_;
    const Entry entry(entries_.size() / stride());
    entries_.push_back(key);
    entries_.push_back(std::uint64_t{fresh.used} << 32 | slots_[at]);
    entries_.insert(entries_.end(), fresh.done.begin(), fresh.done.end());
    slots_[at] = entry;
    return true;
  }

  std::uint64_t comparisons() const { return comparisons_; }
  std::uint64_t bytes() const { return entries_.capacity() * 8 + slots_.capacity() * 4; }
  // The extra bytes that the next add() may need while it reallocates.
  std::uint64_t growth() const {
    return (entries_.size() == entries_.capacity() ? entries_.capacity() * 16 : 0) +
           (taken_slots_ * 2 + 2 >= slots_.size() ? slots_.size() * 8 : 0);
  }

 private:
  // An entry is a row of words: the position with the state, `used` with the next entry of the same
  // slot, and then `done`.
  using Entry = Index<struct EntryTag>;
  std::size_t stride() const { return words_ + 2; }
  const std::uint64_t* row_of(Entry entry) const { return entries_.data() + entry * stride(); }
  std::uint64_t key_of(Entry entry) const { return row_of(entry)[0]; }
  UsedSet used_of(Entry entry) const { return UsedSet(row_of(entry)[1] >> 32); }
  Entry next_of(Entry entry) const { return Entry(row_of(entry)[1] & never); }
  std::span<const std::uint64_t> done_of(Entry entry) const { return {row_of(entry) + 2, words_}; }

  std::size_t home_of(std::uint64_t key, std::span<const std::uint64_t> done) const {
    std::uint64_t hash = mix(key);
    for (const std::uint64_t word : done) hash = mix(hash ^ word);
    return hash & (slots_.size() - 1);
  }
  void grow() {
    std::vector<Entry> old(slots_.size() * 2);
    old.swap(slots_);
    for (const Entry entry : old) {
      if (!entry.exists()) continue;
      std::size_t at = home_of(key_of(entry), done_of(entry));
      while (slots_[at].exists()) at = (at + 1) & (slots_.size() - 1);
      slots_[at] = entry;
    }
  }

  std::size_t words_;
  bool skips_supersets_;
  std::vector<std::uint64_t> entries_;
  std::vector<Entry> slots_;  // Each has the newest entry of its list.
  std::size_t taken_slots_ = 0;
  std::uint64_t comparisons_ = 0;
};

}  // namespace ballast::history
