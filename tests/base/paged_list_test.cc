#include "sim/base/paged_list.h"

#include <doctest/doctest.h>

#include <string>

#include "sim/base/random.h"

namespace ballast {
namespace {

TEST_CASE("a paged list acts as a vector does, and no edit changes a copy") {
  PagedList<std::string, 4> list;
  std::vector<std::string> model;
  for (std::uint64_t step = 0; step < 2000; ++step) {
    const auto copy = list;
    const auto before = model;
    const std::size_t place = draw(1, step) % (model.size() + 1);
    if (const std::uint64_t edit = draw(2, step) % 8; edit == 0) {
      list.truncate(place);
      model.resize(place);
    } else if (edit == 1) {
      list.drop_front(place);
      model.erase(model.begin(), model.begin() + static_cast<std::ptrdiff_t>(place));
    } else if (edit == 2 && place < model.size()) {
      list.edit(place) = model[place] = "edited";
    } else {
      std::vector<std::string>& tail = list.tail();
      for (std::uint64_t i = 0; i < edit; ++i)
        tail.push_back(model.emplace_back(std::to_string(draw(step, i))));
    }
    REQUIRE(list.slice(0, list.size()) == model);
    REQUIRE(copy.slice(0, copy.size()) == before);
  }
}

TEST_CASE("the copies of a paged list share its full pages") {
  PagedList<int, 4> list;
  for (int i = 0; i < 10; ++i) list.tail().push_back(i);
  const auto copy = list;
  CHECK(&copy[7] == &list[7]);
  CHECK(&copy[8] != &list[8]);
}

}  // namespace
}  // namespace ballast
