// Our own containers, compared with those of the standard library on random operations.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <vector>

#include "sim/base/flat_map.h"
#include "sim/base/hash_map.h"
#include "sim/base/random.h"
#include "sim/base/slab.h"

namespace containers_test {

using namespace ballast;

TEST_CASE("a FlatMap behaves like a std::map") {
  FlatMap<std::uint64_t, std::vector<std::uint64_t>> flat;
  std::map<std::uint64_t, std::vector<std::uint64_t>> model;
  for (std::uint64_t step = 0; step < 400; ++step) {
    const std::uint64_t key = mix(step) % 150;
    REQUIRE((flat.find(key) != nullptr) == model.contains(key));
    const auto before = flat;
    const auto model_before = model;
    REQUIRE((before == flat));
    flat[key].push_back(step);
    model[key].push_back(step);
    REQUIRE((before != flat));
    REQUIRE((before < flat) == (model_before < model));
  }
  CHECK(std::equal(flat.begin(), flat.end(), model.begin(), model.end(),
                   [](auto& a, auto& b) { return a.first == b.first && a.second == b.second; }));
}

TEST_CASE("a FlatMap of many pages does not depend on the order of its insertions") {
  constexpr std::uint64_t count = 5003;  // It is prime, so each stride visits every number.
  FlatMap<std::uint64_t, std::uint64_t> first;
  for (const std::uint64_t stride : {std::uint64_t{1}, count - 1, std::uint64_t{1777}}) {
    FlatMap<std::uint64_t, std::uint64_t> map;
    for (std::uint64_t i = 0; i < count; ++i) map[i * stride % count * 2] = i * stride % count;
    std::uint64_t next = 0;
    for (const auto& [key, value] : map) {
      REQUIRE((key == 2 * next && value == next));
      REQUIRE((map.find(key) == &value && map.find(key + 1) == nullptr));
      ++next;
    }
    CHECK((next == count && map.size() == count && map.back().second == count - 1));
    if (stride == 1) first = map;
    CHECK((map == first && digest(map) == digest(first)));
  }
}

TEST_CASE("a HashMap behaves like a std::map") {
  using Model = std::map<std::uint64_t, std::uint64_t>;
  HashMap<std::uint64_t, std::uint64_t> map;
  Model model;
  for (std::uint64_t step = 0; step < 2000; ++step) {
    const std::uint64_t key = mix(step) % 150;
    REQUIRE((map.find(key) != nullptr) == model.contains(key));
    if (step % 3 != 0) {
      map[key] += step;
      model[key] += step;
    } else if (const auto expected = model.extract(key)) {
      REQUIRE((map.take(key) == expected.mapped()));
    } else {
      REQUIRE(!map.take(key));
    }
  }
  CHECK(map.size() == model.size());
  CHECK((Model(map.begin(), map.end()) == model));
}

TEST_CASE("the elements of a Slab never move, and a copy shares none") {
  Slab<std::uint64_t> slab;
  const std::uint64_t* first = &slab[slab.acquire()];
  for (std::uint64_t i = 1; i < 1000; ++i) slab[slab.acquire()] = i;
  CHECK(&slab[0] == first);
  slab.release(700);
  Slab<std::uint64_t> copy = slab;
  slab[700] = 0;
  CHECK(copy[copy.acquire()] == 700);
}

}  // namespace containers_test
