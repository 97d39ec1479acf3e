// Brings what an earlier version has stored into the present format. Every reader of a stored file
// comes through here, so no other code knows an old format. No file is ever rewritten.
#pragma once

#include <istream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/base/value.h"

namespace ballast {

// The first words of a shrunk scenario, to which the user may give any name.
inline constexpr std::string_view shrunk_begins = "// Violates ";

// Whether Ballast has written this scenario, as far as its name and its text tell.
bool is_stored_scenario(std::string_view file, std::string_view text = {});

// A JSON file in the present format.
struct StoredDocument {
  Value value;
  bool was_older = false;
  // Has a note for each setting of its scenario whose successor is not exact.
  std::vector<Note> replacements = {};
};

// Parses and upgrades a summary.json, a repro.json or a stored scenario. Any other document, such
// as a scenario that a user has written, stays as it is. A stored scenario has no format of its
// own, and takes that of the files beside it. Returns nothing after adding to the problems.
std::optional<StoredDocument> parse_stored(std::string_view text, const std::string& file,
                                           Problems& problems);

// A file of a result in the present format.
struct StoredText {
  std::string text;
  bool was_older = false;
};

// Both read and upgrade a file of a result. They follow no link, and throw InputError.
StoredDocument read_stored_document(const std::string& file);
StoredText read_stored_text(const std::string& file);

// Opens a trace.jsonl or a history.jsonl, to compare it line by line with the file that a repeat of
// the run has written. What an older version did not record is taken from that file. Returns null
// if the two cannot be compared. Throws InputError.
std::unique_ptr<std::istream> open_to_compare(const std::string& file, const std::string& repeated);

}  // namespace ballast
