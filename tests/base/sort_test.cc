// Compares the shared sort with std::stable_sort.
#include "sim/base/sort.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/base/random.h"

namespace ballast {

TEST_CASE("sort_by is stable and orders negative keys first") {
  using Item = std::pair<std::int32_t, std::size_t>;
  Stream random(1, Purpose::choice, 0);
  for (std::size_t size = 0; size < 100; ++size) {
    const std::int32_t step = 1 << size % 27;  // varies the bytes in which keys differ
    std::vector<Item> items;
    for (std::size_t i = 0; i < size; ++i) {
      items.emplace_back(
          static_cast<std::int32_t>(random.below(9)) * step - (size % 2 == 0 ? 4 : 0), i);
    }
    std::vector<Item> expected = items;
    std::stable_sort(expected.begin(), expected.end());
    sort_by(items, [](const Item& each) { return each.first; });
    REQUIRE((items == expected));
  }
}

TEST_CASE("the sort stays stable when it gives up inserting") {
  for (const std::uint64_t disorder : {3U, 40U, 100'000U}) {
    Stream random(1, Purpose::choice, 0);
    std::vector<SortEntry> entries;
    // The first half is in order, so the sort gives up late.
    for (std::uint32_t i = 0; i < 4000; ++i) {
      entries.push_back({(i + (i < 2000 ? 0 : random.below(disorder))) / 4, i});
    }
    sort_ascending(entries);
    REQUIRE(entries.size() == 4000);
    const auto not_before = [](const SortEntry& a, const SortEntry& b) {
      return std::pair(a.at, a.index) >= std::pair(b.at, b.index);
    };
    CHECK((std::adjacent_find(entries.begin(), entries.end(), not_before) == entries.end()));
  }
}

}  // namespace ballast
