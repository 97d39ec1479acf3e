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

bool make_explicit(Search& search) {
  Scenario happened = as_it_happened(search.scenario(), search.outcome());
  happened.description.clear();
  // The scenario of a real bug expects nothing, so that it fails until the bug is fixed.
  happened.expect.reset();
  if (is_meant_to_fail(search.scenario())) {
    happened.expect = ExpectSpec{Verdict::violated, search.origin().cause.property};
  }
  // Event numbers shift with every removal, so faults are better scheduled by time alone. A fault
  // that followed an event of the same instant may have to move a nanosecond later for that. The
  // last resort is to keep the numbers.
  const std::array delays{0_ns, 1_ns};
  const auto candidate_at = [&](std::size_t i) -> std::optional<Scenario> {
    if (i == delays.size()) return happened;
    return without_event_numbers(happened, delays[i]);
  };
  return search.try_each(delays.size() + 1, candidate_at).has_value();
}

void drop_pairs(Search& search) {
  for (bool dropped = true; dropped;) {
    const Scenario base = search.scenario();
    const Items items(base);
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
