#include "sim/extensions/programs/maelstrom/body.h"

#include <set>
#include <utility>

namespace ballast::maelstrom {
namespace {

// The item type of a body whose own type is missing, or is no name that a trace can show.
constexpr std::string_view untyped = "untyped message";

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
  Value body = external::parsed_own(item.body, Bodies::members);
  if (item.type != untyped) {
    body.children.insert(
        body.children.begin(),
        {.kind = Value::Kind::string, .text = std::string(item.type), .key = "type"});
  }
  return body;
}

}  // namespace ballast::maelstrom
