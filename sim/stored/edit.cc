#include "sim/stored/edit.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"
#include "sim/scenario/json.h"

namespace ballast::stored {

std::vector<Value*> all_at(Value& root, std::string_view path) {
  std::vector<Value*> found{&root};
  while (!path.empty()) {
    const std::string_view step = take_until(path, '.');
    for (Value* parent : std::exchange(found, {})) {
      for (Value& child : parent->children) {
        if (step == "*" || child.key == step) found.push_back(&child);
      }
    }
  }
  return found;
}

std::string text_at(const Value& object, std::string_view key) {
  const Value* member = object.find(key);
  return member == nullptr ? "" : member->text;
}

Value json(std::string_view text) {
  Problems none;
  return parse_json(text, "", none).value_or(Value{});
}

void put(Value& object, std::string_view key, Value value) {
  if (!object.is(Value::Kind::object)) return;
  move_to(value, object.at);
  value.key = key;
  Value* const member = object.find(key);
  (member != nullptr ? *member : object.children.emplace_back()) = std::move(value);
}

void put_if_absent(Value& object, std::string_view key, Value value) {
  if (object.find(key) == nullptr) put(object, key, std::move(value));
}

std::optional<Value> take(Value& object, std::string_view key) {
  const auto member = std::ranges::find(object.children, key, &Value::key);
  if (member == object.children.end()) return std::nullopt;
  Value taken = std::move(*member);
  object.children.erase(member);
  return taken;
}

void rename_key(Value& object, std::string_view old_key, std::string_view new_key) {
  Value* const member = object.find(old_key);
  if (member != nullptr && object.find(new_key) == nullptr) member->key = new_key;
}

}  // namespace ballast::stored
