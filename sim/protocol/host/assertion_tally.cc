#include "sim/protocol/host/assertion_tally.h"

#include <algorithm>
#include <tuple>

namespace ballast {

void add_assertion(std::vector<AssertionTally>& sum, const AssertionTally& more) {
  const auto identity = [](const AssertionTally& each) {
    return std::tie(each.message, each.kind);
  };
  const auto place = std::ranges::lower_bound(sum, identity(more), {}, identity);
  if (place == sum.end() || identity(*place) != identity(more)) {
    sum.insert(place, more);
    return;
  }
  place->location = std::max(place->location, more.location);
  place->passes += more.passes;
  place->failures += more.failures;
  place->declared |= more.declared;
}

}  // namespace ballast
