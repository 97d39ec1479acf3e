#include "sim/protocol/host/normalised_state.h"

#include <algorithm>

#include "sim/base/sort.h"

namespace ballast {

void NormalisedState::add_word(std::uint64_t word) { words_.push_back(word); }

void NormalisedState::add_term(std::uint64_t term) {
  ranked_.push_back({words_.size(), term});
  words_.push_back(0);
}

std::uint64_t NormalisedState::digest() {
  std::vector<std::uint64_t> terms;
  for (const auto& [place, term] : ranked_) terms.push_back(term);
  sort_ascending(terms);
  terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
  Fingerprint whole;
  for (const auto& [place, term] : ranked_) {
    words_[place] = static_cast<std::uint64_t>(std::lower_bound(terms.begin(), terms.end(), term) -
                                               terms.begin());
  }
  for (const std::uint64_t word : words_) whole.fold(word);
  return whole.value();
}

}  // namespace ballast
