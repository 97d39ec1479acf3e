// Walks through a format and a document together, and makes examples of what belongs at a place.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/type_info.h"

namespace ballast {

// A place in the format, with the document's value there, if it has one.
struct FormatPlace {
  const TypeInfo* type = nullptr;  // null if the format has no such place
  const Value* value = nullptr;
  std::string pattern = {};          // with NAME for a name of the author's, and [] for an index
  std::string path = {};             // as in a Reader
  const FieldInfo* field = nullptr;  // null for an element of a list or a map
  std::string written_example = {};  // see Field::for_example()
};

// Returns null if the document has no such member.
const Value* member_at_place(const FormatPlace& place, std::string_view key);
// Goes down by one key, or by an index such as "[2]". REQUIRES a place with a type.
FormatPlace step_into(const FormatPlace& place, const std::string& step);
// Goes down along a path as a Reader writes it.
FormatPlace follow_path(FormatPlace place, std::string_view path);

// Whether a value of this type may be a list or an object.
bool is_compound(const TypeInfo& type);
// Whether the document gives only the first option of an alternative, as in {"poisson": "50/s"}.
bool is_shortened(const FormatPlace& place);
// Returns an empty string if the type allows no useful example.
std::string example_at(const FormatPlace& place);

}  // namespace ballast
