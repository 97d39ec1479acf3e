// Finds the name that the author of an unknown name probably meant.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace ballast {

// Says how an unknown name resembles a known one. A later value is stronger evidence.
enum class Likeness : std::uint8_t {
  none,
  shared_words,  // One name has all the words of the other: "packet_loss" and "loss".
  misspelled,    // They are at most two edits apart, or one for a short name.
  synonym,       // The glossary says so: "fsync" and "flush".
  same           // They differ in case, separators, a plural or a unit ("latencyMs").
};

struct NameMatch {
  std::string_view name = {};  // This is one of the candidates, or empty.
  Likeness likeness = Likeness::none;
};

// Returns the most similar candidate. Of equally similar ones, the first wins.
NameMatch best_match(std::string_view name, std::span<const std::string_view> candidates);
// Returns only the name of best_match().
std::string_view closest(std::string_view name, std::span<const std::string_view> candidates);

// Looks only for a typing error. This suits the keywords of another product, where a name that
// Ballast does not know may well be valid.
std::string_view closest_spelling(std::string_view name,
                                  std::span<const std::string_view> candidates);

}  // namespace ballast
