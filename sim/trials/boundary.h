// Searches for the last rung of a ladder at which a claim is true. The rungs are numbered from 0,
// and the claim is expected to be true at the low ones.
//
// Cheap runs find the boundary roughly, and costlier ones measure the rungs around it:
//
//   rung    40            41           42            43
//   claim   clearly_true  likely_true  likely_false  clearly_false
//
// The boundary is then rung 41, and its interval reaches from 40 to 43. If those two were not
// clear, all four would get more effort. A subclass says what a rung is, and what it costs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace ballast {

// What the runs say about a claim, such as "the system keeps up with this load". An answer is clear
// if the variation between the runs leaves it at least 95 % confidence.
enum class Certainty : std::uint8_t { clearly_false, likely_false, likely_true, clearly_true };
constexpr bool is_likely(Certainty certainty) { return certainty >= Certainty::likely_true; }
constexpr bool is_clear(Certainty certainty) {
  return certainty == Certainty::clearly_true || certainty == Certainty::clearly_false;
}

using Rung = std::int64_t;
using Effort = std::uint64_t;  // Each level has more runs than the one before, or longer ones.

struct RungAnswer {
  Certainty certainty = Certainty::clearly_false;
  Effort effort = 0;
};
using RungAnswers = std::map<Rung, RungAnswer>;

// The measured rungs around a boundary, in ascending order.
struct Bracket {
  std::optional<Rung> clearly_true = {};
  std::optional<Rung> last_true = {};
  std::optional<Rung> first_false = {};
  std::optional<Rung> clearly_false = {};

  bool has_both_sides() const { return last_true && first_false; }
};

// The boundary ends the first stretch of rungs at which the claim is likely true. The lowest rungs
// may come before that stretch, as when one failure is a large share of a light load.
Bracket bracket_of(const RungAnswers& answers);

// One bound may need a high rung, and another a low one. So if two neighbours among the measured
// rungs miss different bounds, all may be met between them. Returns the middle of the widest such
// gap.
using MissedBounds = std::set<std::string>;
std::optional<Rung> between_different_misses(const std::map<Rung, MissedBounds>& missed);

class Boundary {
 public:
  // The interval of a precise boundary spans this many rungs.
  static constexpr Rung interval_rungs = 3;

  virtual ~Boundary() = default;

  // Measures the next rungs. Returns false if the runs can tell no more. Call it until then, and
  // again if other runs have changed an answer. REQUIRES some answer.
  virtual bool narrow();
  Bracket bracket() const { return bracket_of(answers()); }
  // Whether the rungs next to the boundary were still unclear when narrow() has last ended.
  bool is_imprecise() const { return is_imprecise_; }

 protected:
  // So many unclear rungs may lie within the interval.
  Boundary(Rung top, Effort first_effort, Rung unclear_rungs)
      : top_(top), effort_(first_effort), unclear_rungs_(unclear_rungs) {}

  Effort effort() const { return effort_; }

  virtual RungAnswers answers() const = 0;
  // Gives each rung this effort, unless it has had as much. Returns whether that took any run.
  virtual bool want(const std::vector<Rung>& rungs, Effort effort) = 0;
  // Lets a subclass measure where it expects the boundary, before the gap is split blindly.
  virtual bool explore(const Bracket&) { return false; }
  // Stopping at the first clear answer is biased, so a boundary may need some effort in any case.
  virtual Effort least_effort(Rung) const { return 0; }
  // Whether runs with more effort would still judge the same claim.
  virtual bool can_grow() const { return false; }
  // Whether the rungs at the boundary need more effort, and can afford it.
  virtual bool should_grow(const Bracket&) const { return false; }

 private:
  bool repeat_refuted(const Bracket& known);
  bool want_clear_neighbours(const Bracket& known);
  bool find_clear_ends(const Bracket& known);

  Rung top_;
  Effort effort_;  // It never falls, so the search ends.
  Rung unclear_rungs_;
  bool is_imprecise_ = false;
};

}  // namespace ballast
