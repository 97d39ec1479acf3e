// Answers "which of these does the failure need?", for faults, kinds of faults and duplicates.
//
// Leaving something out shifts all later events, and a fragile failure vanishes under any shift. So
// a suspect counts only if leaving it out cures what a harmless change, another seed, does not.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <vector>

namespace ballast {

// Says whether the failure shows in two reruns that differ only in the suspect. A rerun that ends
// too early to tell leaves its member empty.
struct Trial {
  std::optional<bool> fails_with = true;
  std::optional<bool> fails_without;
};

//   needed      Leaving the suspect out has cured the failure in every trial.
//   not_needed  The failure has shown without the suspect.
//   unknown     Too few trials could tell, as when harmless changes cure the failure too.
enum class Need : std::uint8_t { needed, not_needed, unknown };

// `compare` takes the number of a variation: 0 is the run as it was, and each other a harmless
// change. So many `confirmations` must follow the first cure. A suspect that makes no difference
// gets them with a chance of at most 2^-confirmations.
Need need_of(const std::invocable<std::uint64_t> auto& compare, std::uint64_t confirmations) {
  constexpr std::uint64_t variations_per_confirmation = 4;
  const std::optional<bool> fails_without = compare(0).fails_without;
  if (!fails_without) return Need::unknown;
  if (*fails_without) return Need::not_needed;
  std::uint64_t cures = 0;
  for (std::uint64_t variation = 1; cures < confirmations; ++variation) {
    if (variation > variations_per_confirmation * confirmations) return Need::unknown;
    const Trial varied = compare(variation);
    if (varied.fails_without == true) return Need::not_needed;
    cures += varied.fails_with == true && varied.fails_without == false;
  }
  return Need::needed;
}

// Returns a minimal set of suspects that the failure needs. One that it does not need stays out for
// good, so of two that each suffice, the later one is named. `fails` takes the suspects to leave
// out and a variation, and returns nothing if it cannot tell.
template <class Suspect>
std::vector<Suspect> needed_among(const std::vector<Suspect>& suspects, const auto& fails,
                                  std::uint64_t confirmations) {
  std::vector<Suspect> left_out, needed;
  for (const Suspect& each : suspects) {
    std::vector<Suspect> without = left_out;
    without.push_back(each);
    const auto compare = [&](std::uint64_t variation) {
      Trial both{.fails_without = fails(without, variation)};
      if (variation > 0) both.fails_with = fails(left_out, variation);
      return both;
    };
    const Need need = need_of(compare, confirmations);
    if (need == Need::needed) needed.push_back(each);
    if (need == Need::not_needed) left_out = std::move(without);
  }
  return needed;
}

}  // namespace ballast
