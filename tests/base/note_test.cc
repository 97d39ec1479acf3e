#include "sim/base/note.h"

#include <doctest/doctest.h>

#include <type_traits>

#include "sim/base/describe.h"

namespace ballast {

static_assert(!std::is_default_constructible_v<Note>);
static_assert(!std::is_constructible_v<Note, std::string, std::string>);

TEST_CASE("the JSON of a note has a setting only if the note is about one") {
  CHECK(to_json(Note("a_code", "text")) == R"({"code":"a_code","message":"text"})");
  CHECK(to_json(setting_note("a_code", "x.y", "is odd").labelled("cell")) ==
        R"({"code":"a_code","message":"cell: x.y is odd","setting":"x.y"})");
}

}  // namespace ballast
