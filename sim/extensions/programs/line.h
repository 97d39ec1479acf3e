// Parses the lines that programs write, and reads and changes their members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/base/read.h"

namespace ballast::external {

// With `as_text`, an answer's "state" and the "body" of its effects have their kind but no
// children, and their `text` is compact JSON. Ballast passes these values on, and needs no tree.
// Other members that are null are left out. With `shallow`, the lists and objects within the line's
// own member "body" are such texts, and with `members` those within the line itself.
enum class Bodies : std::uint8_t { parsed, as_text, shallow, members };

// Parses strict JSON, without positions. Returns why the line is no JSON; empty if it is.
std::string parse_line(std::string_view line, Value& out, Bodies bodies = Bodies::parsed);

// REQUIRES valid JSON.
Value parsed(std::string_view json, Bodies bodies = Bodies::parsed);
// Gives the same for an object that Ballast has written in the compact style. It checks nothing,
// and skips what stays text, so a long body is not parsed again at each step of its way.
Value parsed_own(std::string_view json, Bodies bodies);
// A missing member is null.
const Value& get(const Value& object, std::string_view key);
// Removes a member, and returns it.
Value take(Value& object, std::string_view key);
// Adds or replaces a member.
void put(Value& object, std::string_view key, std::string_view json);
// Nothing unless the value is a whole number that a history can hold.
std::optional<std::int64_t> integer_of(const Value& v);
// Both read a member that Ballast itself has written. A missing one gives 0, or the default.
inline std::int64_t number_at(const Value& object, std::string_view key) {
  return integer_of(get(object, key)).value_or(0);
}
template <class T>
T member_as(const Value& object, std::string_view key) {
  T out{};
  Problems none;
  Reader r(none, key);
  if (const Value* member = object.find(key)) read(*member, out, r);
  return out;
}

// Bytes are the member "text" of an object if they are plain text, and else the member "hex".
// "zeros" may count further ones at the end, as in a page of a database.
void write_bytes(JsonWriter& w, std::string_view bytes);
std::string bytes_in(const Value& object);

}  // namespace ballast::external
