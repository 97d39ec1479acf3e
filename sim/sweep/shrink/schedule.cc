// Holds the passes that work on the schedule as a whole.
#include <array>
#include <utility>

#include "sim/sweep/shrink/passes.h"

namespace ballast::shrinking {
namespace {

using namespace literals;

// Each pair costs a run, and this many items already form 276 pairs.
constexpr std::size_t max_items_for_pairs = 24;

}  // namespace

Scenario with_explicit_faults(const Search& search) {
  Scenario explicit_scenario = as_it_happened(search.scenario(), search.outcome());
  explicit_scenario.description.clear();
  // The scenario of a real bug expects nothing, so that it fails until the bug is fixed.
  explicit_scenario.expect.reset();
  if (is_meant_to_fail(search.scenario())) {
    explicit_scenario.expect = ExpectSpec{Verdict::violated, search.original().cause.property};
  }
  return explicit_scenario;
}

bool make_faults_explicit(Search& search) {
  const Scenario explicit_scenario = with_explicit_faults(search);
  // Event numbers shift with every removal, so faults are better scheduled by time alone. A fault
  // that followed an event of the same instant may have to move a nanosecond later for that, while
  // one at the very start must not miss the first messages. The last resort is to keep the numbers.
  Scenario later = without_event_numbers(explicit_scenario, 1_ns);
  Scenario later_but_first = later;
  for (Fault& fault : later_but_first.faults) {
    if (fault.at == Time{} + 1_ns) fault.at = {};
  }
  const std::array candidates{without_event_numbers(explicit_scenario, 0_ns), std::move(later),
                              std::move(later_but_first), explicit_scenario};
  return search.try_each(candidates.size(), [&](std::size_t i) { return candidates[i]; })
      .has_value();
}

void drop_item_pairs(Search& search) {
  for (bool dropped = true; dropped;) {
    const Scenario base = search.scenario();
    const ScheduleItems items(base);
    if (items.size() < 2 || items.size() > max_items_for_pairs) return;
    std::vector<std::pair<std::size_t, std::size_t>> pairs;
    for (std::size_t i = 1; i < items.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) pairs.emplace_back(i, j);
    }
    const auto without_pair = [&](std::size_t i) {
      return items.without({pairs[i].first, pairs[i].second});
    };
    dropped = search.try_each(pairs.size(), without_pair).has_value();
  }
}

}  // namespace ballast::shrinking
