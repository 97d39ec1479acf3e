// Says how many unknown operations of each kind have taken effect. These multisets are interned, so
// that a configuration holds one number for them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/base/wide.h"
#include "sim/history/linearizability/object.h"
#include "sim/history/table.h"

namespace ballast::history {

using UsedSet = Index<struct UsedSetTag>;

class UsedSets {
 public:
  static constexpr UsedSet empty{0};

  UsedSets() : spans_(1) {}

  // Returns `set` plus one of `kind`, and perhaps without the kinds for which `over` returns true.
  template <class Over>
  UsedSet with(UsedSet set, KindIndex kind, Over over) {
    if (const UsedSet known(steps_.find(set, kind)); known.exists()) return known;
    const auto begin = static_cast<std::uint32_t>(items_.size());
    const Span old = spans_[set];
    std::uint64_t hash = old.hash;
    bool dropped = false;
    bool placed = false;
    for (std::uint32_t i = old.begin; i < old.end; ++i) {
      const Item item = items_[i];
      if (item.kind != kind && over(item.kind)) {
        hash -= hash_of(item);
        dropped = true;
        continue;
      }
      if (!placed && item.kind > kind) items_.push_back({kind, 1});
      placed |= item.kind >= kind;
      items_.push_back({item.kind, item.count + (item.kind == kind ? 1 : 0)});
      if (item.kind == kind) hash += hash_of(items_.back()) - hash_of(item);
    }
    if (!placed) items_.push_back({kind, 1});
    if (count(set, kind) == 0) hash += hash_of({kind, 1});
    const UsedSet made = intern({begin, static_cast<std::uint32_t>(items_.size()), hash});
    // Do not cache a result with dropped kinds: they may count again after backtracking.
    return dropped ? made : UsedSet(steps_.insert(set, kind, made));
  }

  std::uint32_t count(UsedSet set, KindIndex kind) const {
    const Span span = spans_[set];
    const auto end = items_.begin() + span.end;
    const auto at = std::lower_bound(items_.begin() + span.begin, end, kind,
                                     [](const Item& a, KindIndex b) { return a.kind < b; });
    return at != end && at->kind == kind ? at->count : 0;
  }

  // Whether all of `small` is in `large`.
  bool within(UsedSet small, UsedSet large) const {
    if (small == large || small == empty) return true;
    const Span& a = spans_[small];
    const Span& b = spans_[large];
    if ((a.signature & ~b.signature) != 0 || a.end - a.begin > b.end - b.begin) return false;
    std::uint32_t j = b.begin;
    for (std::uint32_t i = a.begin; i < a.end; ++i) {
      while (j < b.end && items_[j].kind < items_[i].kind) ++j;
      if (j == b.end || items_[j].kind != items_[i].kind) return false;
      if (items_[j].count < items_[i].count) return false;
    }
    return true;
  }

  std::uint64_t bytes() const {
    return items_.capacity() * sizeof(Item) + spans_.bytes() + steps_.bytes() +
           buckets_.size() * sizeof(std::vector<UsedSet>) + spans_.size() * 8;
  }

 private:
  // The hash is a sum over the items, so it can be updated incrementally.
  struct Span {
    std::uint32_t begin = 0;
    std::uint32_t end = 0;
    std::uint64_t hash = 0;
    Wide signature = 0;  // A subset has no other bits, which settles most calls of within().
  };
  struct Item {
    KindIndex kind;
    std::uint32_t count = 0;
    friend bool operator==(const Item&, const Item&) = default;
  };

  // Returns the number of the set at the end of items_, and removes the set if it is a duplicate.
  UsedSet intern(Span made) {
    if (const UsedSet same = find(made); same.exists()) {
      items_.resize(made.begin);
      return same;
    }
    for (std::uint32_t i = made.begin; i < made.end; ++i) made.signature |= bits_of(items_[i]);
    const UsedSet fresh = spans_.add(made);
    buckets_[made.hash & (buckets_.size() - 1)].push_back(fresh);
    if (spans_.size() > buckets_.size() * 2) rehash();
    return fresh;
  }

  static std::uint64_t hash_of(Item item) {
    return mix(std::uint64_t{item.kind} << 32 | item.count);
  }
  // Each of the first few uses of a kind has a bit.
  static Wide bits_of(Item item) {
    constexpr std::uint32_t width = 8 * sizeof(Wide), marked_uses = 4, stride = 37;
    Wide bits = 0;
    for (std::uint32_t use = 0; use < std::min(item.count, marked_uses); ++use)
      bits |= Wide{1} << (item.kind + use * stride) % width;
    return bits;
  }
  UsedSet find(Span span) const {
    for (const UsedSet set : buckets_[span.hash & (buckets_.size() - 1)]) {
      const Span other = spans_[set];
      if (other.hash != span.hash) continue;
      if (std::equal(items_.begin() + span.begin, items_.begin() + span.end,
                     items_.begin() + other.begin, items_.begin() + other.end)) {
        return set;
      }
    }
    return {};
  }
  void rehash() {
    std::vector<std::vector<UsedSet>> wider(buckets_.size() * 4);
    buckets_.swap(wider);
    for (const UsedSet set : IndexRange{empty.next(), spans_.fresh()}) {
      buckets_[spans_[set].hash & (buckets_.size() - 1)].push_back(set);
    }
  }

  std::vector<Item> items_;
  ByIndex<UsedSet, Span> spans_;  // Each set is a span of `items_`, in the order of the kinds.
  PairTable steps_;               // This remembers the results of with().
  std::vector<std::vector<UsedSet>> buckets_ = std::vector<std::vector<UsedSet>>(16);
};

}  // namespace ballast::history
