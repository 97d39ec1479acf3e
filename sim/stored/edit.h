// Changes a tree of JSON in place. A stored file may have been edited by anybody, so these
// functions do nothing where it lacks the expected form. Its reader reports that later.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/read.h"
#include "sim/base/value.h"

namespace ballast::stored {

// Returns the values at a path such as "nodes.*.config". A * stands for every member or element.
std::vector<Value*> all_at(Value& root, std::string_view path);

// Returns the characters of a string or a number; empty if the object has no such member.
std::string text_at(const Value& object, std::string_view key);

// Reads a member as a scenario would. Returns `otherwise` if it is absent or invalid.
template <class T>
T read_at(const Value& object, std::string_view key, const T& otherwise) {
  const Value* member = object.find(key);
  Problems ignored;
  Reader reader(ignored, key);
  T result = otherwise;
  return member != nullptr && read(*member, result, reader) ? result : otherwise;
}

// REQUIRES valid JSON.
Value json(std::string_view text);

// Replaces a member, or adds it at the end. Errors about the new value point to the object.
void put(Value& object, std::string_view key, Value value);
void put_if_absent(Value& object, std::string_view key, Value value);
// Removes a member, and returns it.
std::optional<Value> take(Value& object, std::string_view key);
void rename_key(Value& object, std::string_view old_key, std::string_view new_key);

}  // namespace ballast::stored
