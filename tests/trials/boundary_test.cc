#include "sim/trials/boundary.h"

#include <doctest/doctest.h>

namespace ballast::bounding {
namespace {

constexpr Rung top = 1'000;

// The claim is true up to `last`. Each level of effort halves the rungs around it that are unclear.
class Ladder final : public Boundary {
 public:
  Ladder(Rung last, Rung blur, Effort most)
      : Boundary(top, 0, interval_rungs - 1), last_(last), blur_(blur), most_(most) {
    want({0, top}, 0);
  }

  int measurements = 0;

 private:
  RungAnswers answers() const override { return answers_; }
  bool can_grow() const override { return true; }
  bool should_grow(const Bracket&) const override { return is_imprecise() && effort() < most_; }

  bool want(const std::vector<Rung>& rungs, Effort effort) override {
    const int before = measurements;
    for (const Rung rung : rungs) {
      if (answers_.contains(rung) && answers_.at(rung).effort >= effort) continue;
      const Rung blur = blur_ >> effort;
      answers_[rung] = {rung <= last_ - blur   ? Certainty::clearly_true
                        : rung <= last_        ? Certainty::likely_true
                        : rung <= last_ + blur ? Certainty::likely_false
                                               : Certainty::clearly_false,
                        effort};
      ++measurements;
    }
    return measurements > before;
  }

  Rung last_;
  Rung blur_;
  Effort most_;
  RungAnswers answers_;
};

TEST_CASE("a search finds each boundary, and grows until its interval is precise") {
  for (Rung last = 20; last < top - 20; last += 7) {
    CAPTURE(last);
    Ladder ladder(last, 8, 10);
    while (ladder.narrow()) continue;
    const Bracket found = ladder.bracket();
    CHECK(found.last_true == last);
    CHECK(found.first_false == last + 1);
    CHECK(*found.clearly_false - *found.clearly_true <= Boundary::interval_rungs);
    CHECK_FALSE(ladder.is_imprecise());
    CHECK(ladder.measurements < 40);
  }
}

TEST_CASE("a search that cannot grow widens its interval until both ends are clear") {
  Ladder ladder(500, 8, 0);
  while (ladder.narrow()) continue;
  const Bracket found = ladder.bracket();
  CHECK(ladder.is_imprecise());
  CHECK(found.last_true == 500);
  CHECK((found.clearly_true <= 492 && found.clearly_true >= 484));
  CHECK((found.clearly_false > 508 && found.clearly_false <= 517));
}

}  // namespace
}  // namespace ballast::bounding
