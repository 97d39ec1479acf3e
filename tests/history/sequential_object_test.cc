// The searches and their oracles share these parts, so no comparison of the two can check them.
#include "sim/history/sequential_object.h"

#include <doctest/doctest.h>

#include <array>

#include "sim/base/describe.h"
#include "tests/history/histories.h"

namespace ballast::history {

TEST_CASE("an append adds an element, or joins two lists or two texts") {
  Values values;
  const Word one = values.list(std::array{Word{1}});
  const Word two = values.list(std::array{Word{2}});
  const Word both = values.list(std::array{Word{1}, Word{2}});
  const Word a = values.text("a");
  const Word b = values.text("b");
  const Word ab = values.text("ab");
  CHECK(values.appended(nil, 1) == one);
  CHECK(values.appended(one, 2) == both);
  CHECK(values.appended(one, two) == both);
  CHECK(values.appended(nil, both) == both);
  CHECK(values.appended(one, nil) == one);
  CHECK(values.appended(a, b) == ab);
  CHECK(values.appended(nil, ab) == ab);
  // These results occur nowhere, or mix two kinds of values.
  CHECK(values.appended(two, both) == unreadable);
  CHECK(values.appended(one, b) == unreadable);
  CHECK(values.appended(a, values.list(std::array{Word{'b'}})) == unreadable);
  CHECK(values.appended(a, 'b') == unreadable);
  CHECK(values.appended(7, 2) == unreadable);
}

TEST_CASE("two objects are equal only if they accept the same operations") {
  for (const Model model : {Model::cas_register, Model::queue, Model::lock, Model::fenced_lock,
                            Model::counter, Model::set, Model::multi_register}) {
    CAPTURE(name_of(model));
    const History history = RandomHistory(model, {40, 3, 2, 0, 0, true, true}, 1).make();
    // Each object is a copy of an earlier one, after one more operation.
    std::vector<SequentialObject> objects{SequentialObject(model, history.values)};
    Stream random(1, Purpose::key, 0);
    for (int tries = 0; tries < 600; ++tries) {
      SequentialObject next = objects[random.below(objects.size())];
      if (next.apply(history.operations[random.below(history.operations.size())]))
        objects.push_back(next);
    }
    for (std::size_t i = 0; i < std::min<std::size_t>(objects.size(), 60); ++i) {
      const SequentialObject& a = objects[objects.size() - 1 - i];
      for (const SequentialObject& b : objects) {
        if (!(a == b)) continue;
        REQUIRE(a.fingerprint() == b.fingerprint());
        REQUIRE(a.say() == b.say());
        REQUIRE(std::ranges::all_of(history.operations, [&](const RecordedOperation& op) {
          return SequentialObject(a).apply(op) == SequentialObject(b).apply(op);
        }));
      }
    }
  }
}

}  // namespace ballast::history
