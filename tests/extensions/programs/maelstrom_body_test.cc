// A body whose lists stay text equals the parsed one.
#include <doctest/doctest.h>

#include <algorithm>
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

TEST_CASE("a list that stays text is judged and written as a parsed one is") {
  constexpr std::array pieces{"0", "7",  "01", "-3", "1.5", "-0", "123456789012345678901",
                              "",  "42", "[]", "9",  "10"};
  constexpr std::array separators{",", ",", ", ", ", ", " ,", ",  ", " "};
  Stream random(3, Purpose::choice, 0);
  for (int trial = 0; trial < 5000; ++trial) {
    std::string json = R"({"body":{"list":[)";
    for (std::uint64_t left = random.below(5); left > 0; --left) {
      json += pieces[random.below(pieces.size())];
      json += separators[random.below(separators.size())];
    }
    json += pieces[random.below(pieces.size())];
    if (random.below(8) != 0) json += "]}}";
    CAPTURE(json);
    Value whole, shallow;
    const std::string error = external::parse_line(json, whole);
    CHECK(external::parse_line(json, shallow, Bodies::shallow) == error);
    if (error.empty()) CHECK(to_json(shallow) == to_json(whole));
  }
}

bool is_same_tree(const Value& a, const Value& b) {
  return a.kind == b.kind && a.truth == b.truth && a.key == b.key && a.text == b.text &&
         std::ranges::equal(a.children, b.children, is_same_tree);
}

TEST_CASE("Ballast's own lines give the tree that the strict parser gives") {
  Stream random(2, Purpose::choice, 0);
  for (int trial = 0; trial < 500; ++trial) {
    const auto drawn = [&] { return drawn_json(random, 3, random.below(4) != 0); };
    std::string json = R"({"state":)" + drawn();
    json += R"(,"effects":[{"to":null,"body":)" + drawn();
    json += R"(}],"body":)" + drawn() + "}";
    CAPTURE(json);
    for (const Bodies each : {Bodies::parsed, Bodies::as_text, Bodies::shallow, Bodies::members})
      CHECK(is_same_tree(external::parsed_own(json, each), external::parsed(json, each)));
  }
}

}  // namespace
}  // namespace ballast::maelstrom
