// Parses JSON text into a Value tree. Accepts RFC 8259, plus comments (// and /* */) and a byte
// order mark.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/base/problems.h"
#include "sim/base/value.h"
#include "sim/scenario/read_file.h"

namespace ballast {

// Limits of a document that people write, against accidents and attacks. Real scenarios stay far
// below them.
constexpr std::size_t json_max_bytes = usual_file_bytes;
constexpr std::size_t json_max_depth = 64;
constexpr std::size_t json_max_values = 1'000'000;

// Parses a document; `name` appears in errors. Returns nothing if the text is not JSON or nests too
// deeply. A duplicate key is reported, but the tree is still returned, with the first value, so
// that validation can continue. The caller must therefore check problems.empty().
std::optional<Value> parse_json(std::string_view text, std::string_view name, Problems& problems);
// The same for a document that people write, which must also keep to the limits of size.
std::optional<Value> parse_limited_json(std::string_view text, std::string_view name,
                                        Problems& problems);

// The JSON of a value, as a tree.
template <class T>
Value json_tree(const T& v) {
  Problems none;
  return parse_json(to_json(v), "", none).value_or(Value{});
}

// Gives a value and all its parts one position.
void move_to(Value& v, Position at);

// Applies an assignment such as "network.loss=0.1" to a tree. The value is JSON, or else a string
// ("network.loss=2%"). Numbers in the path index lists, from 0. Missing objects are created.
// Errors, now or when the value is read, name the option: "--set network.loss". Reports an invalid
// path and returns false.
bool set_value(Value& root, std::string_view assignment, Problems& problems,
               std::string_view option = "--set");

}  // namespace ballast
