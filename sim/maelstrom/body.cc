#include "sim/maelstrom/body.h"

#include <charconv>
#include <set>

#include "sim/history/values.h"

namespace ballast::maelstrom {
namespace {

// The item type of a body whose own type is missing, or is no name that a trace can show.
constexpr std::string_view untyped = "untyped message";

}  // namespace

Value parsed(std::string_view json) {
  Value v;
  external::parse_line(json, v);
  return v;
}

const Value& get(const Value& object, std::string_view key) {
  static const Value null;
  const Value* member = object.is(Value::Kind::object) ? object.find(key) : nullptr;
  return member == nullptr ? null : *member;
}

Value take(Value& object, std::string_view key) {
  for (auto member = object.children.begin(); member != object.children.end(); ++member) {
    if (member->key != key) continue;
    Value taken = std::move(*member);
    object.children.erase(member);
    return taken;
  }
  return {};
}

void put(Value& object, std::string_view key, std::string_view json) {
  take(object, key);
  object.children.emplace_back(parsed(json)).key = key;
}

std::optional<std::int64_t> integer_of(const Value& v) {
  constexpr std::int64_t most = history::Values::max_integer;
  const char* end = v.text.data() + v.text.size();
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(v.text.data(), end, number);
  if (!v.is(Value::Kind::number) || error != std::errc() || stop != end) return std::nullopt;
  return number < -most || number > most ? std::nullopt : std::optional(number);
}

std::string canonical(const Value& v) {
  if (v.children.empty()) return to_json(v);
  std::string text;
  if (v.is(Value::Kind::array)) {
    for (const Value& element : v.children)
      text.append(text.empty() ? "[" : ",") += canonical(element);
    return text + "]";
  }
  std::set<std::string> members;
  for (const Value& member : v.children)
    members.insert(to_json(member.key) + ":" + canonical(member));
  for (const std::string& member : members) text.append(text.empty() ? "{" : ",") += member;
  return text + "}";
}

external::Item item_of(Value body) {
  const Value& type = get(body, "type");
  if (!type.is(Value::Kind::string) || !external::is_plain_name(type.text) ||
      type.text == untyped) {
    return {untyped, to_json(body)};
  }
  const std::string_view name = Blob(take(body, "type").text).bytes();
  return {name, to_json(body)};
}

Value body_of(const external::Item& item) {
  std::string json;
  JsonWriter w(json);
  w.begin_object();
  if (item.type != untyped) w.member("type", item.type);
  external::write_body(w, item.body);
  w.end_object();
  return parsed(json);
}

}  // namespace ballast::maelstrom
