// Reads the guide's glossary, which is built into the program. `ballast describe` prints its terms.
// Both that command and the errors use its synonyms.
#pragma once

#include <string>
#include <vector>

namespace ballast {

// This is read from "- **term**, **related term**: Definition."
struct GlossaryTerm {
  std::vector<std::string> names;
  std::string definition;
};
std::vector<GlossaryTerm> glossary_terms();

// A name that other tools use, and Ballast's name for the same thing. A row of the glossary's
// table, such as "| `flush` | fsync, sync |", gives one pair for each name in its second column.
struct Synonym {
  std::string theirs;
  std::string ours;
};
std::vector<Synonym> glossary_synonyms();

}  // namespace ballast
