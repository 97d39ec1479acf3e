// A bound is decided only if every value that an observation allows gives the same answer.
#include <doctest/doctest.h>

#include <set>

#include "sim/scenario/metrics.h"

namespace ballast {
namespace {

TEST_CASE("bounds: a lower limit decides a bound only if all higher values agree") {
  constexpr std::uint64_t bound = 3, highest = 6;
  for (const Relation relation : {Relation::at_most, Relation::at_least, Relation::below,
                                  Relation::above, Relation::exactly}) {
    const Requirement required{{"some"}, relation, bound};
    CHECK(required.status_for(MetricValue{}) == BoundStatus::undecided);
    for (std::uint64_t limit = 0; limit < highest; ++limit) {
      std::set<BoundStatus> answers;
      for (std::uint64_t value = limit; value <= highest; ++value)
        answers.insert(required.status_for(MetricValue::exact(value)));
      CHECK(!answers.contains(BoundStatus::undecided));
      CHECK(required.status_for(MetricValue::at_least(limit)) ==
            (answers.size() == 1 ? *answers.begin() : BoundStatus::undecided));
    }
  }
}

}  // namespace
}  // namespace ballast
