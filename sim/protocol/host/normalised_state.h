// A state normalised by term: terms and ballots count only by their relative order. A world that
// returns to the same normalised state without progress is in a livelock.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/fingerprint.h"
#include "sim/protocol/fact.h"

namespace ballast {

class NormalisedState {
 public:
  // Adds a described state, field by field.
  template <class T>
  void add(const T& v) {
    if constexpr (std::is_same_v<T, Term>) {
      add_term(v.value);
    } else if constexpr (std::is_same_v<T, Ballot>) {
      add_term(v.round);
      add_word(v.proposer.value);
    } else if constexpr (Described<T>) {
      for_each_field(v, [&](const auto&, const auto& member) { add(member); });
    } else {
      add_word(ballast::digest(v));
    }
  }
  void add_word(std::uint64_t word);

  // Hashes the state, with each term replaced by its rank among all added terms.
  std::uint64_t digest();

 private:
  void add_term(std::uint64_t term);

  std::vector<std::uint64_t> words_;
  std::vector<std::pair<std::size_t, std::uint64_t>> ranked_;  // (index into words_, term)
};

}  // namespace ballast
