// A radix sort for the millions of operations of a history, and shorthands for std::sort.
#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

// An index and the key to sort it by, usually a point in time.
struct SortEntry {
  std::uint64_t at = 0;
  std::uint32_t index = 0;
};

// Maps an integer to a key that has the same order.
template <class Integer>
constexpr std::uint64_t sort_key(Integer value) {
  constexpr std::uint64_t sign = std::is_signed_v<Integer> ? std::uint64_t{1} << 63 : 0;
  return static_cast<std::uint64_t>(value) ^ sign;
}

void sort_ascending(std::vector<SortEntry>& entries);  // by `at`; stable
void sort_ascending(std::vector<std::uint32_t>& values);
void sort_ascending(std::vector<std::int64_t>& values);
void sort_ascending(std::vector<std::uint64_t>& values);
void sort_ascending(std::vector<NodeId>& nodes);

namespace detail {
// Moves items[order[i].index] to items[i], one cycle of the permutation at a time.
template <class Items>
void permute(Items& items, std::vector<SortEntry>& order) {
  for (std::uint32_t first = 0; first < order.size(); ++first) {
    for (std::uint32_t to = first;;) {
      const std::uint32_t from = std::exchange(order[to].index, to);
      if (from == first) break;
      std::swap(items[to], items[from]);
      to = from;
    }
  }
}
}  // namespace detail

// Sorts a vector or a span by the integer `key(item)`. The sort is stable.
template <class Items, class Key>
void sort_by(Items&& items, Key key) {
  if (items.size() < 2) return;
  std::vector<SortEntry> order(items.size());
  for (std::uint32_t i = 0; i < order.size(); ++i) order[i] = {sort_key(key(items[i])), i};
  sort_ascending(order);
  detail::permute(items, order);
}

}  // namespace ballast
