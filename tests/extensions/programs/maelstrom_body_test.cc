// A body whose lists stay text equals the parsed one.
#include <doctest/doctest.h>

#include <array>

#include "sim/base/random.h"
#include "sim/extensions/programs/maelstrom/body.h"

namespace ballast::maelstrom {
namespace {

std::string drawn_json(Stream& random, int depth, bool is_object) {
  constexpr std::array leaves{"0",    "-17",   "1.50e3",   "null",
                              "true", R"("")", R"("a\\")", R"("\"]")",
                              "[]",   "{}",    R"(":,}")", R"("\\\"{[\n")"};
  std::string json = is_object ? "{" : "[";
  for (std::uint64_t i = 0, size = random.below(5); i < size; ++i) {
    if (i > 0) json += ",";
    if (is_object) json += R"("k\":)" + std::to_string(i) + "\":";
    json += depth > 0 && random.below(3) == 0 ? drawn_json(random, depth - 1, random.below(2) == 0)
                                              : leaves[random.below(leaves.size())];
  }
  return json + (is_object ? "}" : "]");
}

TEST_CASE("a body of Maelstrom passes through an item unchanged") {
  Stream random(1, Purpose::choice, 0);
  for (int trial = 0; trial < 500; ++trial) {
    const std::string json = drawn_json(random, 3, /*is_object=*/true);
    CAPTURE(json);
    Value line = parsed(R"({ "body": )" + json + "}", Bodies::shallow);
    const Value body = body_of(item_of(take(line, "body")));
    CHECK(to_json(body) == json);
    CHECK(body.children.size() == parsed(json).children.size());
    CHECK(canonical(opened(body)) == canonical(parsed(json)));
  }
}

}  // namespace
}  // namespace ballast::maelstrom
