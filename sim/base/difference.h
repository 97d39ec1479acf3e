// The difference between a JSON value and the defaults of its type: the shortest text that a person
// would write for it.
#pragma once

#include <algorithm>
#include <string_view>

#include "sim/base/type_info.h"

namespace ballast {

// Returns null if the object has no such field. `Info` is TypeInfo or const TypeInfo.
template <class Info>
auto* find_field(Info& object, std::string_view name) {
  const auto found = std::ranges::find(object.fields, name, &FieldInfo::name);
  return found == object.fields.end() ? nullptr : &*found;
}

// Replaces the defaults of an object's type. Reading an object changes only the members that it
// names, so the objects within it get their defaults too, unless they are optional.
void set_defaults(TypeInfo& object, const Value& usual);

// Removes the members that have their default and are not required, at any depth, and uses the
// short forms of what is left; see read_body(). REQUIRES a value as write_json() writes it.
void shorten(Value& v, const TypeInfo& type);

}  // namespace ballast
