#include "sim/base/parts.h"

namespace ballast {

std::string needs_absent_part(std::string_view word) {
  std::string names;
  for (const AbsentPart& part : absent_parts()) {
    if (!part.words.contains(" " + std::string(word) + " ")) continue;
    names.append(names.empty() ? "" : " or ").append(part.name);
  }
  if (names.empty()) return {};
  return "; it needs the part " + names + ", which this build leaves out (BALLAST_PARTS)";
}

}  // namespace ballast
