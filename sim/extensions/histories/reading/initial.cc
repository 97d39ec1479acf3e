#include "sim/extensions/histories/reading/initial.h"

#include <algorithm>

#include "sim/base/describe.h"
#include "sim/base/errors.h"
#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/extensions/histories/reading/operation_reader.h"
#include "sim/extensions/histories/reading/vocabulary.h"

namespace ballast::history {
namespace {

bool is_lock(Model model) { return model == Model::lock || model == Model::fenced_lock; }

// Whether a map names registers of one object.
bool has_registers(Model model) {
  return model == Model::multi_register || model == Model::long_fork;
}

bool fits(const Datum& value, Model model) {
  if (value.kind == Datum::Kind::null) return true;
  switch (model) {
    case Model::reg:
    case Model::cas_register:
    case Model::kv:
    case Model::consensus:
      return true;
    case Model::counter:
      return value.kind == Datum::Kind::integer;
    case Model::queue:
    case Model::set:
    case Model::append_list:
    case Model::set_full:
      return value.kind == Datum::Kind::list;
    case Model::bank:
      return value.kind == Datum::Kind::integer || value.kind == Datum::Kind::map;
    case Model::multi_register:
    case Model::long_fork:
      return true;
    case Model::lock:
    case Model::fenced_lock:
      break;
  }
  if (value.kind != Datum::Kind::list) return value.kind != Datum::Kind::map;
  return value.items.size() == 2 &&
         (model == Model::lock || value.items[1].kind == Datum::Kind::integer);
}

// The key as a JSON member name: without quotes and never truncated.
std::string name_of_key(Word key, const Values& values) {
  if (!Values::is_text(key)) return values.plain(key);
  std::string name;
  for (const Word character : values.elements(key)) name += static_cast<char>(character);
  return name;
}

std::string expectation(Model model) {
  return "; expected " + std::string(model_info(model).initial);
}

}  // namespace

Datum parse_initial(std::string_view text, Model model) {
  const auto refusal = [&](const std::string& why) {
    return UsageError{ErrorCode::wrong_value, "--initial is " + std::string(text) + ": " + why};
  };
  std::string malformed;
  Datum given = parse_json(text, malformed);
  if (!malformed.empty()) {
    // A shell has taken the quotes off.
    const bool is_word = !text.empty() && std::string_view("[{\"").find(text[0]) == text.npos;
    if (!is_word) throw refusal(malformed);
    given = {.kind = Datum::Kind::text, .text = std::string(text)};
  }
  if (given.kind != Datum::Kind::map) {
    if (fits(given, model)) return given;
    throw refusal(with_article(name_of(model)) + " cannot hold this value" + expectation(model));
  }
  std::string wrong;
  for (std::size_t i = 0; i + 1 < given.items.size(); i += 2) {
    if (fits(given.items[i + 1], model)) continue;
    wrong += (wrong.empty() ? "a wrong value for key " : " and for key ") + given.items[i].text;
  }
  if (!wrong.empty()) throw refusal(wrong + expectation(model));
  return given;
}

Word initial_word(const Datum& value, Model model, Values& values) {
  if (is_lock(model) && value.kind != Datum::Kind::null) {
    const bool has_token = value.kind == Datum::Kind::list;
    const Word owner = word_of(has_token ? value.items[0] : value, values);
    Word token = has_token ? word_of(value.items[1], values) : nil;
    // The first grant of a fenced lock has token 1; a free lock without tokens has none.
    if (model == Model::fenced_lock && token == nil && owner != nil) token = 1;
    if (model == Model::lock && owner == nil) token = nil;
    return owner == nil && token == nil ? nil : values.list(std::array{owner, token});
  }
  const Word word = word_of(value, values);
  if (has_registers(model) && word != nil && value.kind != Datum::Kind::map) {
    return values.list(std::array{values.list(std::array{nil, word})});  // of every register
  }
  if (model != Model::set) return word;
  std::vector<Word> members = values.elements(word);
  sort_ascending(members);
  members.erase(std::unique(members.begin(), members.end()), members.end());
  return values.list(members);
}

std::optional<std::vector<Word>> initial_words(const Datum& given, Model model,
                                               const std::vector<Word>& keys, Values& values) {
  const bool has_keys = std::any_of(keys.begin(), keys.end(), [](Word key) { return key != nil; });
  const bool by_key = given.kind == Datum::Kind::map && has_keys && !has_registers(model);
  if (!by_key && !fits(given, model)) return std::nullopt;
  std::vector<Word> words;
  for (const Word key : keys) {
    const Datum* const value = by_key ? given.find(name_of_key(key, values)) : &given;
    words.push_back(value == nullptr ? nil : initial_word(*value, model, values));
  }
  return words;
}

}  // namespace ballast::history
