// Lets a test compare a note, such as the reason for a verdict, without its wording.
#pragma once

#include <string>

#include "sim/base/note.h"
#include "sim/base/sentence.h"

namespace ballast {

// Returns the code and the values without quotes, as in "cut_short at=2000 check=liveness".
inline std::string data_of(const Note& note) {
  std::string text = note.code;
  for (const NoteValue& each : note.values) text += formatted(" {}={}", each.name, each.json);
  std::erase(text, '"');
  return text;
}

}  // namespace ballast
