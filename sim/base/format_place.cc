#include "sim/base/format_place.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/base/similar_names.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

using Shape = TypeInfo::Kind;

std::string example_of(const TypeInfo& type);

std::string example_of(const FieldInfo& field) {
  const bool shows_default =
      !field.default_json.empty() && field.default_json != "null" && !is_compound(field.type);
  return in_quotes(field.name) + ": " +
         (shows_default ? field.default_json : example_of(field.type));
}

// Shows the required members or, if there are none, the first.
std::string object_example(const TypeInfo& type) {
  std::string members;
  for (const FieldInfo& field : type.fields) {
    if (field.is_required) members += (members.empty() ? "" : ", ") + example_of(field);
  }
  if (members.empty() && !type.fields.empty()) members = example_of(type.fields.front());
  return "{" + members + "}";
}

std::string example_of(const TypeInfo& type) {
  if (type.definition == "nodes") return "[1, 2]";
  switch (type.kind) {
    case Shape::boolean:
      return "true";
    case Shape::integer:
      return type.min.empty() || type.min == "0" || type.min[0] == '-' ? "1" : type.min;
    case Shape::any:
    case Shape::text:
      return R"("NAME")";
    case Shape::duration:
    case Shape::duration_range:
      return R"("1s")";
    case Shape::ratio:
      return "1";
    case Shape::rate:
      return R"("50/s")";
    case Shape::bandwidth:
      return R"("100MB/s")";
    case Shape::word:
      return in_quotes(type.allowed_words().front());
    case Shape::list:
      return "[" + example_of(type.parts[0]) + "]";
    case Shape::map:
      return R"({"NAME": )" + example_of(type.parts[0]) + "}";
    case Shape::object:
      return object_example(type);
    case Shape::one_of:
      return example_of(type.parts[0]);
  }
  return {};
}

// Returns the options of a group's algorithm. A misnamed algorithm counts as the one that its own
// error suggests.
const TypeInfo* chosen_type(const FieldInfo& field, const Value* choice) {
  if (choice == nullptr) return nullptr;
  const std::vector<TypeInfo>& parts = field.type.parts;
  std::vector<std::string_view> names;
  for (const TypeInfo& part : parts) names.push_back(part.name);
  auto found = std::ranges::find(parts, choice->text, &TypeInfo::name);
  if (found == parts.end())
    found = std::ranges::find(parts, closest(choice->text, names), &TypeInfo::name);
  return found == parts.end() ? nullptr : &*found;
}

}  // namespace

const Value* member_at_place(const FormatPlace& place, std::string_view key) {
  return place.value == nullptr ? nullptr : place.value->find(key);
}

FormatPlace step_into(const FormatPlace& place, const std::string& step) {
  const TypeInfo& type = *place.type;
  if (type.kind == Shape::list && step.starts_with('[')) {
    std::size_t index = 0;
    std::from_chars(step.data() + 1, step.data() + step.size(), index);
    const bool exists = place.value != nullptr && index < place.value->children.size();
    // The example of a list of objects also shows its elements.
    const std::string_view first =
        type.example.starts_with("[{")
            ? type.example.substr(1, std::min(type.example.find("}, {"), type.example.size() - 2))
            : "";
    return {&type.parts[0],
            exists ? &place.value->children[index] : nullptr,
            place.pattern + "[]",
            place.path + step,
            nullptr,
            std::string(first)};
  }
  const Value* value = member_at_place(place, step);
  const std::string path = joined({place.path, step}, ".");
  if (type.kind == Shape::map)
    return {&type.parts[0], value, place.pattern + ".NAME", path, nullptr, place.written_example};
  for (const FieldInfo& field : type.fields) {
    if (field.name != step) continue;
    const TypeInfo* inner = field.chosen_by.empty()
                                ? &field.type
                                : chosen_type(field, member_at_place(place, field.chosen_by));
    return {
        inner,
        value,
        joined({place.pattern, step}, "."),
        path,
        &field,
        field.type.example.empty() ? "" : formatted("{}: {}", in_quotes(step), field.type.example)};
  }
  if (type.kind != Shape::one_of) return {};
  for (const TypeInfo& part : type.parts) {
    FormatPlace found = step_into({&part, place.value, place.pattern, place.path}, step);
    if (found.type != nullptr) return found;
  }
  return {};
}

FormatPlace follow_path(FormatPlace place, std::string_view path) {
  while (!path.empty() && place.type != nullptr) {
    if (path[0] == '.') path.remove_prefix(1);
    const std::size_t end = std::min(path.find_first_of(".[", 1), path.size());
    place = step_into(place, std::string(path.substr(0, end)));
    path.remove_prefix(end);
  }
  return place;
}

std::string example_at(const FormatPlace& place) {
  if (!place.written_example.empty()) return place.written_example;
  std::string example = example_of(*place.type);
  // The types do not tell which texts are valid, or how many elements a list needs.
  if (example.contains("NAME") || place.type->kind == Shape::list) return {};
  if (place.field == nullptr) return example;
  // A default is a realistic value, whereas a made-up number may be an absurd one.
  const std::string& usual = place.field->default_json;
  if (!usual.empty() && usual != "null" && !usual.starts_with('{')) {
    example = usual;
  } else if (place.type->kind == Shape::integer || place.type->kind == Shape::ratio) {
    return {};
  }
  return in_quotes(place.field->name) + ": " + example;
}

bool is_compound(const TypeInfo& type) {
  if (type.kind == Shape::one_of) return std::ranges::any_of(type.parts, is_compound);
  return type.kind == Shape::list || type.kind == Shape::map || type.kind == Shape::object;
}

bool is_shortened(const FormatPlace& place) {
  return place.type != nullptr && is_compound(*place.type) && place.value != nullptr &&
         !place.value->is(Value::Kind::object);
}

}  // namespace ballast
