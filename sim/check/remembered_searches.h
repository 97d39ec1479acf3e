// Keeps the results of the costly searches of this process. A failed run is simulated again for its
// story, its page and its replay, and each time has the same history.
//
// A search is a pure function, so this changes no result. The caller counts the recorded work
// again, so that it changes no budget either.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/check/linearizable.h"

namespace ballast {

struct FinishedSearch {
  LinearizabilityResult result;
  std::uint64_t budget = 0;  // This was SearchBudget::verdict.
  std::uint64_t steps = 0;   // The verdict took so many, for all keys together.
  std::uint64_t work = 0;    // See count_work().
};

// `input` is a digest of all that a search depends on, apart from the budget of its verdict. A
// search that has not come near its own budget or the given one has the same result under both. Any
// thread may call these two.
std::optional<FinishedSearch> recall_search(std::uint64_t input, std::uint64_t budget);
void remember_search(std::uint64_t input, FinishedSearch search);

}  // namespace ballast
