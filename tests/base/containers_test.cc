// Our own containers and sorts, compared with those of the standard library on random operations.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <stdexcept>
#include <vector>

#include "sim/base/flat_map.h"
#include "sim/base/random.h"
#include "sim/base/slab.h"
#include "sim/base/sort.h"
#include "sim/base/thin_vector.h"

namespace containers_test {

using namespace ballast;

// Counts its instances, knows its own address, and can fail to be copied.
struct alignas(128) Tracked {
  static inline int alive = 0;
  static inline int copies_left = -1;

  explicit Tracked(std::uint64_t given = 0) : value(given) { ++alive; }
  Tracked(const Tracked& other) : value(other.value) {
    if (copies_left >= 0 && copies_left-- == 0) throw std::runtime_error("no copy");
    ++alive;
  }
  Tracked& operator=(const Tracked&) = delete;
  ~Tracked() { --alive; }
  bool operator==(std::uint64_t other) const {
    return value == other && self == this && reinterpret_cast<std::uintptr_t>(self) % 128 == 0;
  }

  std::uint64_t value;
  const Tracked* self = this;
};

TEST_CASE_TEMPLATE("a ThinVector behaves like a std::vector", T, std::uint64_t, Tracked) {
  {
    ThinVector<T> thin(3);
    std::vector<std::uint64_t> model(3);
    for (std::uint64_t step = 1; step < 3000; ++step) {
      const std::uint64_t choice = mix(step) % 40;
      const std::size_t count = mix(~step) % (model.size() + 1);
      if (choice == 0) {
        thin.clear();
        model.clear();
      } else if (choice < 4) {
        thin.erase_front(count);
        model.erase(model.begin(), model.begin() + static_cast<std::ptrdiff_t>(count));
      } else if (choice < 7) {
        thin.extend_to(count + 9);
        model.resize(std::max(model.size(), count + 9));
      } else if (choice < 10) {
        thin = std::as_const(thin);
      } else if (choice < 16 && !model.empty()) {
        REQUIRE((thin.back() == model.back()));
        thin.pop_back();
        model.pop_back();
      } else {
        thin.emplace_back(step);
        model.push_back(step);
      }
      REQUIRE(std::equal(thin.begin(), thin.end(), model.begin(), model.end()));
    }
  }
  CHECK(Tracked::alive == 0);
}

TEST_CASE("a ThinVector stays whole if an element or an allocation throws") {
  ThinVector<Tracked> thin(4);
  Tracked::copies_left = 2;
  CHECK_THROWS_AS(ThinVector<Tracked>{thin}, std::runtime_error);
  Tracked::copies_left = 2;
  CHECK_THROWS_AS(thin.emplace_back(), std::runtime_error);
  CHECK_THROWS_AS(thin.extend_to(~std::size_t{0} / 2), std::bad_alloc);
  CHECK(thin.size() == 4);
  CHECK(Tracked::alive == 4);
}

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

TEST_CASE("sort_with is stable") {
  const auto by_last_digit = [](std::uint64_t a, std::uint64_t b) { return a % 10 < b % 10; };
  std::vector<std::uint64_t> values;
  for (std::uint64_t size = 0; size < 70; values.push_back(mix(++size))) {
    std::vector<std::uint64_t> ours = values;
    std::vector<std::uint64_t> expected = values;
    sort_with(ours, by_last_digit);
    std::stable_sort(expected.begin(), expected.end(), by_last_digit);
    CHECK((ours == expected));
  }
}

}  // namespace containers_test
