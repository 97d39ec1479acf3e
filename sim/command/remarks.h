// What an import has made of each directive of a foreign file, and the user's consent to the rest.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/note.h"
#include "sim/base/value.h"
#include "sim/command/arguments.h"
#include "sim/output/result.h"

namespace ballast {

// A directive is modelled, exactly or with a known difference, or it is harmless, or it is neither.
BALLAST_ENUM(Fate, taken, approximated, harmless, ignored);

struct Remark {
  // An ignored directive has only its name here, because its values may be passwords.
  std::string directive;
  Fate fate = Fate::taken;
  std::vector<std::string> reasons = {};

  bool can_change_answer() const { return fate == Fate::approximated || fate == Fate::ignored; }
};

struct Remarks {
  std::map<std::uint32_t, std::string> included_files;  // by Position::source
  // An unread parameter has a remark of its own, at the position of its directive.
  std::multimap<Position, Remark> remarks;
  // Each code begins with "assumed_", which sets these apart among the notes of a scenario.
  std::vector<Note> assumed;

  // Returns "line 3", or "line 3 of sites/shop.conf".
  std::string place(Position at) const;
  // The remarks that can change the answer come first, and the harmless ones share a line.
  std::string listing() const;
  ResultCell directives() const;
  // Throws InputError unless --accept names each ignored directive. `claim` says what would be
  // false otherwise, as in "the model would not be this HAProxy".
  void require_acceptance(const std::string& file, const std::string& claim,
                          const Arguments& arguments) const;
};

// Returns the file of --out, in which an import writes its scenario.
std::string path_of_import(const Arguments& arguments);
// Writes that file, and overwrites none.
void write_import(const std::string& path, const std::string& scenario, const std::string& source);
// Returns the variables of --env.
std::map<std::string, std::string> variables_of_import(const Arguments& arguments);

}  // namespace ballast
