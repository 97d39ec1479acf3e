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

bool make_faults_explicit(Search& search) {
  Scenario explicit_scenario = as_it_happened(search.scenario(), search.outcome());
  explicit_scenario.description.clear();
  // The scenario of a real bug expects nothing, so that it fails until the bug is fixed.
  explicit_scenario.expect.reset();
  if (is_meant_to_fail(search.scenario())) {
    explicit_scenario.expect = ExpectSpec{Verdict::violated, search.original().cause.property};
  }
  // Event numbers shift with every removal, so faults are better scheduled by time alone. A fault
  // that followed an event of the same instant may have to move a nanosecond later for that. The
  // last resort is to keep the numbers.
  const std::array delays{0_ns, 1_ns};
  const auto candidate_at = [&](std::size_t i) -> std::optional<Scenario> {
    if (i == delays.size()) return explicit_scenario;
    return without_event_numbers(explicit_scenario, delays[i]);
  };
  return search.try_each(delays.size() + 1, candidate_at).has_value();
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
