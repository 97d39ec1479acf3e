#include "sim/base/similar_names.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/glossary.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

using NameWords = std::vector<std::string>;

// Other tools end a key with its unit. Ballast writes the unit in the value.
bool is_unit_word(std::string_view word) {
  constexpr std::array unit_words{"ns",      "us", "ms", "milli", "s",   "sec", "second", "pct",
                                  "percent", "kb", "mb", "gb",    "mbp", "gbp", "ppm",    "byte"};
  return std::ranges::count(unit_words, word) > 0;
}

// The result need not be a word, as long as the singular and the plural have the same one.
std::string without_plural(std::string word) {
  if (word.size() < 4 || !word.ends_with('s') || word.ends_with("ss")) return word;
  word.pop_back();
  if (word.ends_with("ie")) return word.substr(0, word.size() - 2) + "y";
  if (word.ends_with("she")) word.pop_back();
  return word;
}

// Splits a name in snake_case, kebab-case or camelCase. "maxRetries" has "max" and "retry".
NameWords words_of_name(std::string_view name) {
  NameWords words(1);
  bool follows_lowercase = false;
  for (const char c : name) {
    const bool separates = c == '_' || c == '-' || c == '.' || c == ' ';
    const bool is_hump = follows_lowercase && c >= 'A' && c <= 'Z';
    if (separates || is_hump) words.emplace_back();
    if (!separates) words.back() += c;
    follows_lowercase = c >= 'a' && c <= 'z';
  }
  std::erase(words, "");
  for (std::string& word : words) word = without_plural(lower(word));
  return words;
}

bool are_same_words(const NameWords& a, const NameWords& b) {
  return std::ranges::is_permutation(a, b) || joined(a, "") == joined(b, "");
}

bool has_all_words(const NameWords& whole, const NameWords& part) {
  return std::ranges::all_of(
      part, [&](const std::string& word) { return std::ranges::count(whole, word) > 0; });
}

// Returns the glossary's pairs of another tool's name and Ballast's.
const std::vector<std::pair<NameWords, NameWords>>& synonym_words() {
  static const auto synonyms = [] {
    std::vector<std::pair<NameWords, NameWords>> all;
    for (const Synonym& each : glossary_synonyms())
      all.emplace_back(words_of_name(each.theirs), words_of_name(each.ours));
    return all;
  }();
  return synonyms;
}

bool is_in_glossary(const NameWords& name) {
  return std::ranges::any_of(
      synonym_words(), [&](const auto& each) { return each.first == name || each.second == name; });
}

// Returns each name that results from replacing one synonym within this name.
std::vector<NameWords> translations_of(const NameWords& name) {
  std::vector<NameWords> translations;
  for (const auto& [theirs, ours] : synonym_words()) {
    const auto found = std::search(name.begin(), name.end(), theirs.begin(), theirs.end());
    if (theirs.empty() || found == name.end()) continue;
    NameWords& translated = translations.emplace_back(name.begin(), found);
    translated.insert(translated.end(), ours.begin(), ours.end());
    translated.insert(translated.end(), found + std::ssize(theirs), name.end());
  }
  return translations;
}

struct KnownName {
  std::string_view text;
  NameWords words;
};

std::string_view with_same_words(const NameWords& name, const std::vector<KnownName>& known) {
  for (const KnownName& each : known) {
    if (are_same_words(name, each.words)) return each.text;
  }
  return {};
}

// Prefers the name that shares most words, and then the one whose length is nearest.
std::string_view with_shared_words(const NameWords& name, const std::vector<KnownName>& known) {
  std::string_view best;
  std::pair<std::ptrdiff_t, std::ptrdiff_t> best_rank{0, 0};
  for (const KnownName& each : known) {
    if (!has_all_words(name, each.words) && !has_all_words(each.words, name)) continue;
    const std::pair rank{std::min(std::ssize(name), std::ssize(each.words)),
                         -std::abs(std::ssize(joined(name)) - std::ssize(joined(each.words)))};
    if (rank <= best_rank) continue;
    best = each.text;
    best_rank = rank;
  }
  return best;
}

}  // namespace

std::string_view closest_spelling(std::string_view name,
                                  std::span<const std::string_view> candidates) {
  std::string_view best;
  std::size_t allowed = std::min<std::size_t>(2, (name.size() + 1) / 3);
  const std::string plain = lower(name);
  for (const std::string_view candidate : candidates) {
    const std::size_t gap = name.size() > candidate.size() ? name.size() - candidate.size()
                                                           : candidate.size() - name.size();
    if (gap > allowed) continue;
    const std::size_t distance = edit_distance(plain, lower(candidate));
    if (distance > allowed || (distance == allowed && !best.empty())) continue;
    best = candidate;
    allowed = distance;
  }
  return best;
}

NameMatch best_match(std::string_view name, std::span<const std::string_view> candidates) {
  // Nobody types a longer name, and comparing the words of a huge text would be slow.
  constexpr std::size_t longest_name = 200;
  if (name.size() > longest_name) return {};

  NameWords words = words_of_name(name);
  std::vector<KnownName> known;
  for (const std::string_view each : candidates) known.push_back({each, words_of_name(each)});
  if (words.size() > 1 && is_unit_word(words.back()) && with_same_words(words, known).empty())
    words.pop_back();
  if (const auto same = with_same_words(words, known); !same.empty()) return {same, Likeness::same};

  for (const NameWords& each : translations_of(words)) {
    if (const auto ours = with_same_words(each, known); !ours.empty())
      return {ours, Likeness::synonym};
  }
  // A word of the glossary is no typing error: whoever writes "threads" does not mean "reads".
  const std::string_view spelling = closest_spelling(name, candidates);
  if (!spelling.empty() && !is_in_glossary(words)) return {spelling, Likeness::misspelled};

  const std::string_view related = with_shared_words(words, known);
  return {related, related.empty() ? Likeness::none : Likeness::shared_words};
}

std::string_view closest(std::string_view name, std::span<const std::string_view> candidates) {
  return best_match(name, candidates).name;
}

}  // namespace ballast
