#include "sim/output/text/json_text.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <map>
#include <utility>
#include <vector>

#include "sim/base/text.h"
#include "sim/base/value.h"
#include "sim/scenario/json.h"
#include "sim/scenario/minimal.h"

namespace ballast {
namespace {

bool is_node(const Value& v) { return v.find(JsonWriter::node_tag) != nullptr; }

bool holds_objects(const Value& list) {
  return std::any_of(list.children.begin(), list.children.end(), [](const Value& each) {
    return (each.is(Value::Kind::object) && !is_node(each)) ||
           (each.is(Value::Kind::array) && holds_objects(each));
  });
}

std::uint64_t member_number(const Value& object, std::string_view key) {
  const Value* found = object.find(key);
  if (found != nullptr && is_node(*found)) return member_number(*found, JsonWriter::node_tag);
  return found == nullptr ? 0 : std::strtoull(found->text.c_str(), nullptr, 10);
}

std::string text_of(const Value& object, std::string_view key) {
  const Value* found = object.find(key);
  return found == nullptr ? std::string() : found->text;
}

NodeId member_node(const Value& object, std::string_view key) {
  return {static_cast<std::uint32_t>(member_number(object, key))};
}

RequestId request_id_of(const Value& id) {
  return {member_node(id, "client"), static_cast<std::uint32_t>(member_number(id, "session")),
          member_number(id, "sequence")};
}

bool has_node(const Value& v, std::string_view key) {
  const Value* member = v.find(key);
  return member != nullptr && is_node(*member);
}

// These three recognise Ballast's own types by their typed node. A user's object may have members
// of the same names, which then mean something else.
bool is_ballot(const Value& v) {
  return v.children.size() == 2 && has_node(v, "proposer") && v.find("round") != nullptr;
}
bool is_request_id(const Value& v) {
  return v.children.size() == 3 && has_node(v, "client") && v.find("sequence") != nullptr;
}
bool is_request(const Value& v) {
  const Value* id = v.find("id");
  return v.children.size() == 2 && id != nullptr && is_request_id(*id) &&
         v.find("command") != nullptr;
}

// Whether the object pairs a node with one value, such as its vote.
bool is_about_node(const Value& v) {
  return v.is(Value::Kind::object) && v.children.size() == 2 && is_node(v.children[0]);
}

bool is_empty(const Value& v) {
  return v.is(Value::Kind::null) || (v.is(Value::Kind::array) && v.children.empty());
}

struct JsonWords {
  const Names& names;
  bool of_state = false;
  Detail detail = Detail::brief;

  std::string members(const Value& object) const {
    std::string text;
    for (const Value& child : object.children) {
      if (of_state && is_empty(child)) continue;
      text += (text.empty() ? "" : ", ") + named(child);
    }
    return text;
  }

  // A request names itself.
  std::string named(const Value& member) const {
    const std::string text = any(member);
    return text.starts_with(member.key + " ") ? text : member.key + " " + text;
  }

  std::string any(const Value& v) const {
    switch (v.kind) {
      case Value::Kind::null:
        return "none";
      case Value::Kind::boolean:
        return v.truth ? "true" : "false";
      case Value::Kind::number:
      case Value::Kind::string:
        return v.text;
      case Value::Kind::array:
        return list(v);
      case Value::Kind::object:
        return object(v);
    }
    return {};
  }

  std::string list(const Value& v) const {
    if (v.children.empty()) return "none";
    if (of_state && std::all_of(v.children.begin(), v.children.end(), is_about_node)) {
      return by_node(v);
    }
    if (holds_objects(v)) {
      if (detail == Detail::brief) return "of " + std::to_string(v.children.size());
      std::vector<std::string> items;
      for (const Value& each : v.children) items.push_back(any(each));
      // A list mostly changes at its end.
      constexpr std::ptrdiff_t first_items = 2, last_items = 4;
      if (const std::ptrdiff_t others = std::ssize(items) - first_items - last_items; others > 1) {
        items.erase(items.begin() + first_items + 1, items.end() - last_items);
        items[first_items] = formatted("{} more", others);
      }
      return "[" + joined(items) + "]";
    }
    std::string text;
    for (const Value& each : v.children) text += (text.empty() ? "" : ", ") + any(each);
    return "[" + text + "]";
  }

  // "[n1: vote (ballot 1.n1, value 7), n2: vote none]"
  std::string by_node(const Value& v) const {
    std::string text;
    for (const Value& each : v.children) {
      const Value& value = each.children[1];
      text +=
          (text.empty() ? "" : ", ") + any(each.children[0]) + ": " + value.key + " " + any(value);
    }
    return "[" + text + "]";
  }

  std::string object(const Value& v) const {
    if (is_node(v)) {
      const NodeId node = member_node(v, JsonWriter::node_tag);
      return node ? names.of(node) : "none";
    }
    if (is_ballot(v)) {
      const std::string round = text_of(v, "round");
      return round == "0" ? round : round + "." + to_text(member_node(v, "proposer"));
    }
    if (is_request(v)) return request(*v.find("id"), *v.find("command"));
    if (is_request_id(v)) return names.of(Sentence("{}", request_id_of(v)));
    // An alternative without members is its name.
    if (v.children.size() == 1 && v.children[0].is(Value::Kind::object) &&
        v.children[0].children.empty()) {
      return v.children[0].key;
    }
    return "(" + members(v) + ")";
  }

  // A client request: {"id":{"client":6,...},"command":{"operation":"write",...}}.
  std::string request(const Value& id, const Value& command) const {
    const RequestId request_id = request_id_of(id);
    const std::string operation = text_of(command, "operation");
    if (!request_id.client && operation == "administer") return "an operator's command";
    if (!request_id.client) return "of nobody";  // such as a leader's no-op
    std::string text = names.of(Sentence("{}", request_id)) + " (" + operation;
    if (operation == "write" || operation == "cas" || operation == "propose" ||
        operation == "append") {
      text += " " + text_of(command, "value");
    }
    if (operation == "read" || operation == "write" || operation == "cas" ||
        operation == "append") {
      text += ", key " + text_of(command, "key");
    }
    return text + ")";
  }

  // "the answer to request 7 of c1 (redirect to n2)"
  std::string answer(const Value& id, const Value& response) const {
    std::string outcome = text_of(response, "outcome");
    const NodeId leader = member_node(response, "leader");
    if (outcome == "ok") outcome += ", value " + text_of(response, "value");
    if (outcome == "redirect" && leader) outcome += " to " + names.of(leader);
    return names.of(Sentence("the answer to {} ({})", request_id_of(id), outcome));
  }
};

// Returns the start of the UTF-8 character that has the byte at `offset`.
std::size_t start_of_character(std::string_view text, std::size_t offset) {
  while (offset > 0 && offset < text.size() && (text[offset] & 0xc0) == 0x80) --offset;
  return offset;
}

std::string cut_short(std::string text, std::size_t longest) {
  if (text.size() > longest) text = text.substr(0, start_of_character(text, longest - 3)) + "...";
  return text;
}

// Returns "old -> new". Two long texts begin shortly before their first difference.
std::string change_text(std::string from, std::string to) {
  constexpr std::size_t longest = 200, context = 40;
  const auto common = static_cast<std::size_t>(std::ranges::mismatch(from, to).in1 - from.begin());
  if (common + context > longest) {
    const std::size_t skipped = start_of_character(from, common - context);
    from.replace(0, skipped, "...");
    to.replace(0, skipped, "...");
  }
  return cut_short(std::move(from), longest) + " -> " + cut_short(std::move(to), longest);
}

// Calls `visit(key, old, now)` for each member of two objects whose values differ. A missing member
// counts as null.
void for_each_changed_member(const Value& before, const Value& after, const auto& visit) {
  const Value absent;
  const auto compare = [&](const std::string& key, const Value& old, const Value& now) {
    if (to_json(old) != to_json(now)) visit(key, old, now);
  };
  std::map<std::string_view, const Value*> unmatched;
  for (const Value& member : before.children) unmatched[member.key] = &member;
  for (const Value& member : after.children) {
    const auto old = unmatched.extract(member.key);
    compare(member.key, old ? *old.mapped() : absent, member);
  }
  for (const auto& [key, member] : unmatched) compare(member->key, *member, absent);
}

// Describes how the value at `path` has changed: as a whole if that is short, or else by its parts.
void add_differences(const std::string& path, const Value& before, const Value& after,
                     const JsonWords& words, std::vector<std::string>& differences) {
  constexpr std::size_t longest_whole_value = 60;
  const std::string from = words.any(before), to = words.any(after);
  const bool is_clear = from != to && std::max(from.size(), to.size()) <= longest_whole_value;
  if (is_clear || before.kind != after.kind || before.children.empty() || after.children.empty()) {
    differences.push_back(path + " " + change_text(from, to));
  } else if (after.is(Value::Kind::object)) {
    for_each_changed_member(before, after, [&](auto& key, const Value& old, const Value& now) {
      add_differences(path + "." + key, old, now, words, differences);
    });
  } else {
    const Value absent;
    for (std::size_t i = 0; i < std::max(before.children.size(), after.children.size()); ++i) {
      const Value& old = i < before.children.size() ? before.children[i] : absent;
      const Value& now = i < after.children.size() ? after.children[i] : absent;
      if (to_json(old) != to_json(now))
        add_differences(formatted("{}[{}]", path, i), old, now, words, differences);
    }
  }
}

// The same as for_each_changed_member(), for two states in JSON.
void compare_states(std::string_view before, std::string_view after, const auto& visit) {
  if (before == after) return;
  Problems problems;
  const auto old = parse_json(before, "", problems), now = parse_json(after, "", problems);
  if (old && now) for_each_changed_member(*old, *now, visit);
}

// Returns nothing for any other value, and for a number so large that a difference could overflow.
std::optional<std::int64_t> small_integer(const Value& v) {
  constexpr std::size_t max_digits = 18;
  std::int64_t number = 0;
  const char* const end = v.text.data() + v.text.size();
  if (!v.is(Value::Kind::number) || v.text.size() > max_digits ||
      std::from_chars(v.text.data(), end, number).ptr != end)
    return std::nullopt;
  return number;
}

}  // namespace

std::string options_text(const FaultAction& action, const Scenario& scenario) {
  const Names names(scenario);
  FaultAction named = with_names(action, scenario);
  for_each_selector(named, [&](Selector& selector) {
    for (Selector::Part& part : selector.parts) {
      if (part.node) part.group = names.of(std::exchange(part.node, {}));
    }
  });
  Problems none;
  Value options = *parse_json(to_json(named), "fault", none);
  const Value usual =
      *parse_json(to_json(FaultAction::with_defaults(action.index())), "fault", none);
  std::erase_if(options.children, [&](const Value& option) {
    return to_json(option) == to_json(*usual.find(option.key));
  });
  const JsonWords words{names};
  std::string text;
  for (const Value& option : options.children) {
    if (!text.empty()) text += ", ";
    text += (option.key == "nodes" ? "" : option.key + " ") + words.any(option);
  }
  return cut_short(std::move(text), 110);
}

std::string members_text(std::string_view json, const Names& names, std::size_t longest) {
  Problems problems;
  const std::optional<Value> value = parse_json(json, "", problems);
  return cut_short(value ? JsonWords{names}.members(*value) : std::string(json), longest);
}

std::string state_text(std::string_view json, const Names& names, std::size_t longest) {
  Problems problems;
  const std::optional<Value> value = parse_json(json, "", problems);
  const std::string words = value ? JsonWords{names, true}.members(*value) : std::string(json);
  // Empty fields are left out, unless the state has no others.
  return words.empty() ? members_text(json, names, longest) : cut_short(words, longest);
}

std::string state_change(std::string_view before, std::string_view after, const Names& names) {
  // Each member has its own limit, so that a list which has shifted crowds out no other member.
  constexpr std::size_t max_differences_per_member = 8, max_members = 64;
  const JsonWords words{names, true, Detail::full};
  std::vector<std::string> members;
  compare_states(before, after, [&](const std::string& key, const Value& old, const Value& now) {
    std::vector<std::string> differences;
    add_differences(key, old, now, words, differences);
    members.push_back(first_few(differences, max_differences_per_member));
  });
  return first_few(members, max_members);
}

std::vector<MemberChange> changed_members(std::string_view before, std::string_view after) {
  std::vector<MemberChange> changes;
  compare_states(before, after, [&](const std::string& key, const Value& old, const Value& now) {
    const std::optional<std::int64_t> from = small_integer(old), to = small_integer(now);
    changes.push_back({key, from && to ? std::optional(*to - *from) : std::nullopt});
  });
  return changes;
}

std::string records_text(std::string_view json, const Names& names, Detail detail) {
  Problems problems;
  const std::optional<Value> value = parse_json(json, "", problems);
  std::string text;
  for (const Value& record : value ? value->children : std::vector<Value>{}) {
    text += (text.empty() ? "" : ", ") + JsonWords{names, false, detail}.members(record);
  }
  return cut_short(std::move(text), detail == Detail::full ? 300 : 160);
}

std::vector<std::string> record_types(std::string_view json) {
  Problems problems;
  const Value records = parse_json(json, "", problems).value_or(Value{});
  std::vector<std::string> types;
  for (const Value& record : records.children) {
    const std::string& type = record.children.front().key;
    if (!std::ranges::contains(types, type)) types.push_back(type);
  }
  return types;
}

std::string message_text(std::string_view name, std::string_view json, const Names& names,
                         Detail detail) {
  Problems problems;
  const std::optional<Value> value = parse_json(json, "", problems);
  if (!value) return std::string(name);
  const JsonWords words{names, false, detail};
  if (name == Request::name && is_request(*value)) return words.object(*value);
  const Value* id = value->find("request");
  const Value* response = value->find("response");
  if (name == Answer::name && id != nullptr && is_request_id(*id) && response != nullptr) {
    return words.answer(*id, *response);
  }
  const std::string members = cut_short(words.members(*value), detail == Detail::full ? 400 : 110);
  return std::string(name) + (members.empty() ? "" : " (" + members + ")");
}

}  // namespace ballast
