// Initial values of objects, for `--initial`. Real stores are seldom empty when a test starts.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/extensions/histories/reading/datum.h"
#include "sim/extensions/histories/transaction.h"
#include "sim/history/operation.h"

namespace ballast::history {

// Parses one value for all objects, or a map from keys to values. A counter takes an integer. A
// list, a queue and a set take a list. A lock takes its holder or [holder, token], with null for no
// holder. Other models take any value.
//
// The text is JSON or a bare word. Throws UsageError.
Datum parse_initial(std::string_view text, Model model);

// Converts a value to the form of History::initial. REQUIRES a value that parse_initial accepted.
Word initial_word(const Datum& value, Model model, Values& values);

// Returns the initial value for each key, nil if none is given. Fails if `given` is a map, the
// objects have no keys, and the model cannot hold a map.
std::optional<std::vector<Word>> initial_words(const Datum& given, Model model,
                                               const std::vector<Word>& keys, Values& values);

// Guesses initial values for a failing history; returns an empty list if there is no candidate. The
// caller must check the history again to confirm the guess. `values` belongs to the history.
std::vector<Word> guess_initial(const History& history, Model model, Values& values);

// Guesses each key's initial value: the first value that was read but never written, without any
// appended elements. Returns JSON for parse_initial, or an empty string.
std::string guess_initial(const TransactionHistory& read);

// History::initial, as parse_initial reads it.
std::string initial_as_json(const History& history);

}  // namespace ballast::history
