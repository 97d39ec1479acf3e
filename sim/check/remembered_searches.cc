#include "sim/check/remembered_searches.h"

#include <algorithm>
#include <deque>
#include <mutex>
#include <utility>

namespace ballast {
namespace {

struct Memory {
  std::mutex mutex;
  std::deque<std::pair<std::uint64_t, FinishedSearch>> searches;  // The oldest comes first.
};

Memory& memory_of_searches() {
  static Memory memory;
  return memory;
}

}  // namespace

std::optional<FinishedSearch> recall_search(std::uint64_t input, std::uint64_t budget) {
  Memory& memory = memory_of_searches();
  const std::scoped_lock lock(memory.mutex);
  for (const auto& [digest, search] : memory.searches) {
    if (digest != input) continue;
    if (search.budget == budget || search.steps < std::min(search.budget, budget)) return search;
  }
  return std::nullopt;
}

void remember_search(std::uint64_t input, FinishedSearch search) {
  constexpr std::size_t max_searches = 1024;
  Memory& memory = memory_of_searches();
  const std::scoped_lock lock(memory.mutex);
  if (memory.searches.size() == max_searches) memory.searches.pop_front();
  memory.searches.emplace_back(input, std::move(search));
}

}  // namespace ballast
