#include "sim/extensions/programs/maelstrom/body.h"

#include <set>
#include <utility>

namespace ballast::maelstrom {
namespace {

// The item type of a body whose own type is missing, or is no name that a trace can show.
constexpr std::string_view untyped = "untyped message";

// Removes a key or a value from the members of an object, with the character after it. REQUIRES
// valid and compact JSON, in which this is much faster than a parser.
std::string_view take_value(std::string_view& members) {
  std::size_t end = 0;
  for (int depth = 0; depth > 0 || !std::string_view(":,}").contains(members[end]); ++end) {
    const char c = members[end];
    depth += (c == '[' || c == '{') - (c == ']' || c == '}');
    if (c != '"') continue;
    while (members[++end] != '"') end += members[end] == '\\';
  }
  return std::exchange(members, members.substr(end + 1)).substr(0, end);
}

}  // namespace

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
  Value body{.kind = Value::Kind::object};
  if (item.type != untyped) put(body, "type", to_json(std::string(item.type)));
  for (std::string_view rest = std::string_view(item.body).substr(1); rest.size() > 1;) {
    std::string key = parsed(take_value(rest)).text;
    const std::string_view json = take_value(rest);
    const bool is_list = json.starts_with('[');
    body.children.push_back(
        is_list || json.starts_with('{')
            ? Value{is_list ? Value::Kind::array : Value::Kind::object, false, std::string(json)}
            : parsed(json));
    body.children.back().key = std::move(key);
  }
  return body;
}

}  // namespace ballast::maelstrom
