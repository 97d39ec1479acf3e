#include "sim/history/linearizability/used_sets.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/random.h"

namespace ballast::history {

TEST_CASE("sets of used operations behave as multisets, and equal ones have one number") {
  using Plain = std::multiset<std::uint64_t>;
  constexpr std::uint64_t kinds = 6;
  Stream random(1, Purpose::operation, 0);
  UsedSets sets;
  std::vector<std::pair<UsedSet, Plain>> made{{UsedSets::empty, {}}};
  std::map<Plain, UsedSet> numbers{{{}, UsedSets::empty}};
  for (int step = 0; step < 3000; ++step) {
    auto [set, plain] = made[random.below(made.size())];
    const std::uint64_t added = random.below(kinds);
    const std::uint64_t over = random.below(3 * kinds);
    set = sets.with(set, KindIndex(added), [&](KindIndex kind) { return kind == over; });
    plain.insert(added);
    // A kind that is over may go or stay, unless it is the one that was added.
    if (over != added && sets.count(set, KindIndex(over)) == 0) plain.erase(over);
    for (std::uint64_t kind = 0; kind < kinds; ++kind)
      REQUIRE(sets.count(set, KindIndex(kind)) == plain.count(kind));
    REQUIRE(numbers.emplace(plain, set).first->second == set);
    const auto& [other, plain_other] = made[random.below(made.size())];
    REQUIRE(sets.within(other, set) == std::ranges::includes(plain, plain_other));
    made.emplace_back(set, plain);
  }
}

}  // namespace ballast::history
