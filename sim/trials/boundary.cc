#include "sim/trials/boundary.h"

#include <algorithm>
#include <ranges>

#include "sim/base/assert.h"

namespace ballast {

Bracket bracket_of(const RungAnswers& answers) {
  Bracket known;
  for (const auto& [rung, answer] : answers) {
    if (is_likely(answer.certainty)) {
      known = {is_clear(answer.certainty) ? rung : known.clearly_true, rung};
      continue;
    }
    if (!known.first_false) known.first_false = rung;
    if (!is_clear(answer.certainty) || known.clearly_false) continue;
    known.clearly_false = rung;
    if (known.last_true) break;
  }
  return known;
}

std::optional<Rung> between_different_misses(const std::map<Rung, MissedBounds>& missed) {
  std::optional<Rung> middle;
  Rung widest = 1;
  for (const auto& [low, high] : missed | std::views::pairwise) {
    const Rung gap = high.first - low.first;
    if (gap <= widest || low.second == high.second) continue;
    widest = gap;
    middle = low.first + gap / 2;
  }
  return middle;
}

bool Boundary::narrow() {
  const Bracket known = bracket();
  SIM_ASSERT(known.last_true || known.first_false, "a search begins with some answer");
  if (repeat_refuted(known) || explore(known)) return true;

  // Without a true rung, the lowest one decides. Without a false one, the highest does.
  const Rung low = known.last_true ? *known.last_true : *known.first_false;
  const Rung high = known.first_false.value_or(low);
  const Rung gap = high - low;
  if (gap > interval_rungs) return want({low + gap / 3, high - gap / 3}, effort_);
  effort_ = std::max(effort_, least_effort(low));
  if (gap > 1) return want({low + 1, high - 1}, effort_);
  if (want({low, high}, effort_) || want_clear_neighbours(known)) return true;
  if (can_grow() && should_grow(known)) {
    effort_ = std::max(effort_, answers().at(low).effort) + 1;
    return narrow();
  }
  return is_imprecise_ && known.has_both_sides() && find_clear_ends(known);
}

// A slow transient, such as that of an autoscaler, makes short runs fail. It shows when longer runs
// succeed at a higher rung.
bool Boundary::repeat_refuted(const Bracket& known) {
  if (!known.clearly_false || !can_grow()) return false;
  for (const auto& [rung, answer] : answers()) {
    if (rung <= *known.clearly_false || !is_likely(answer.certainty) ||
        !want({*known.clearly_false}, answer.effort))
      continue;
    effort_ = std::max(effort_, answer.effort);
    return true;
  }
  return false;
}

// If a rung next to the boundary is not clear, its outer neighbour must be. Once no runs are
// missing, this notes whether the boundary is precise.
bool Boundary::want_clear_neighbours(const Bracket& known) {
  const auto is_unclear = [&](Rung rung) { return !is_clear(answers().at(rung).certainty); };
  if (!known.has_both_sides()) {
    is_imprecise_ = is_unclear(known.last_true ? *known.last_true : *known.first_false);
    return false;
  }
  Rung bottom = *known.last_true, top = *known.first_false;
  for (Rung spare = unclear_rungs_;;) {
    const Rung down = is_unclear(bottom), up = is_unclear(top);
    spare -= down + up;
    if (down + up == 0 || spare < 0) break;
    bottom = std::max<Rung>(bottom - down, 0);
    top = std::min(top + up, top_);
    // A neighbour lies farther from the boundary, so less effort may have been enough for it.
    std::vector<Rung> open{bottom, top};
    std::erase_if(open, [&, all = answers()](Rung rung) {
      return all.contains(rung) && is_clear(all.at(rung).certainty) &&
             all.at(rung).effort >= least_effort(rung);
    });
    if (want(open, effort_)) return true;
  }
  is_imprecise_ = known.clearly_true != bottom || known.clearly_false != top;
  return false;
}

// The runs can grow no further, so the interval must widen until its ends are clear.
bool Boundary::find_clear_ends(const Bracket& known) {
  const auto look = [&](Rung from, Rung direction, std::optional<Rung> clear) {
    constexpr Rung farthest = 32;
    for (Rung distance = 2; distance <= farthest; distance *= 2) {
      const Rung rung = std::clamp<Rung>(from + direction * distance, 0, top_);
      if (clear && direction * (*clear - rung) <= 0) break;
      if (want({rung}, effort_)) return true;
    }
    return false;
  };
  return look(*known.last_true, -1, known.clearly_true) ||
         look(*known.first_false, 1, known.clearly_false);
}

}  // namespace ballast
