#include "sim/base/difference.h"

#include <utility>

namespace ballast {
namespace {

// Returns the list or the object that a value is, among the alternatives of its type, or null. A
// type with a shared definition, such as a distribution, writes a short form by itself.
const TypeInfo* form_of(const Value& v, const TypeInfo& type) {
  if (type.kind == TypeInfo::Kind::list) return v.is(Value::Kind::array) ? &type : nullptr;
  if (type.kind == TypeInfo::Kind::object) return v.is(Value::Kind::object) ? &type : nullptr;
  if (type.kind != TypeInfo::Kind::one_of || !type.definition.empty()) return nullptr;
  for (const TypeInfo& part : type.parts) {
    const TypeInfo* form = form_of(v, part);
    const auto is_known = [&](const Value& member) { return find_field(*form, member.key); };
    if (form != nullptr && (v.is(Value::Kind::array) || std::ranges::all_of(v.children, is_known)))
      return form;
  }
  return nullptr;
}

}  // namespace

void set_defaults(TypeInfo& object, const Value& usual) {
  for (const Value& member : usual.children) {
    FieldInfo* field = find_field(object, member.key);
    if (field == nullptr) continue;
    field->default_json = to_json(member);
    if (!field->type.may_be_null) set_defaults(field->type, member);
  }
}

void shorten(Value& v, const TypeInfo& type) {
  const TypeInfo* form = form_of(v, type);
  if (form == nullptr) return;
  if (form->kind == TypeInfo::Kind::list) {
    for (Value& element : v.children) shorten(element, form->parts[0]);
    return;
  }
  std::erase_if(v.children, [&](const Value& member) {
    const FieldInfo* field = find_field(*form, member.key);
    return field != nullptr && !field->is_required && to_json(member) == field->default_json;
  });
  const bool is_alternative = form != &type && form->name.empty() && v.children.size() == 1;
  for (Value& body : v.children) {
    const FieldInfo* field = find_field(*form, body.key);
    if (field == nullptr) continue;
    const TypeInfo* options = form_of(body, field->type);
    const bool may_be_first = options != nullptr && options != &field->type &&
                              options->name == body.key && !body.children.empty();
    Value first = may_be_first ? body.children.front() : Value{Value::Kind::object};
    shorten(body, field->type);
    if (is_alternative && body.is(Value::Kind::object) && body.children.empty()) {
      v = Value{.kind = Value::Kind::string, .text = body.key, .key = v.key};
      return;
    }
    // In {"liveness": 20}, nothing would say what the number counts.
    const bool is_clear = !is_alternative || !first.is(Value::Kind::number);
    const auto is_first = [&](const Value& member) { return member.key == first.key; };
    if (first.is(Value::Kind::object) || !is_clear || !std::ranges::all_of(body.children, is_first))
      continue;
    first.key = body.key;
    body = std::move(first);
  }
}

}  // namespace ballast
