#include "sim/curve/frontier.h"

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "sim/base/cancellation.h"
#include "sim/trials/boundary.h"
#include "sim/trials/interval.h"
#include "sim/trials/settling.h"

namespace ballast {
namespace {

// The search step is the largest power of ten that leaves at least this many steps in the range.
constexpr std::int64_t lattice = 500;
constexpr std::int64_t samples_beyond = 4;
constexpr int max_probes_between = 12;  // Bounds that break by chance differ at every value.

// Returns the nearest multiple of `unit` from `value` on, upwards for a direction of 1 and
// downwards for -1.
std::int64_t round_towards(std::int64_t direction, std::int64_t value, std::int64_t unit) {
  const std::int64_t below = value - (value % unit + unit) % unit;
  return direction < 0 || below == value ? below : saturating_add(Time{below}, {unit}).ns;
}

// The rungs are the values of the lattice, from the safe end of the range on.
class FrontierSearch final : private Boundary {
 public:
  FrontierSearch(const FrontierQuestion& question, Trials& trials, Frontier& found)
      : Boundary(0, 0, /*unclear_rungs=*/0),
        question_(question),
        lowest_(question.lowest),
        highest_(question.highest),
        trials_(trials),
        found_(found) {
    while (step_ * 10 <= (highest_ - lowest_) / lattice) step_ *= 10;
  }

  void search() {
    const bool lowest_breaks = breaks_at(lowest_);
    if (breaks_at(highest_) != lowest_breaks) {
      towards_safety_ = lowest_breaks ? 1 : -1;
      find_ends();
    } else if (lowest_breaks) {
      look_between_ends();
    }
    for (const auto& [value, each] : found_.values) {
      const bool matters =
          found_.holds ? is_safer(*found_.holds, value) && is_safer(value, *found_.breaks) : true;
      if (matters && each.standing == CellStanding::undecided && !found_.undecided)
        found_.undecided = value;
    }
  }

 private:
  bool is_safer(std::int64_t a, std::int64_t b) const {
    return towards_safety_ > 0 ? a > b : a < b;
  }
  // Moves by a signed distance, but stays within the range.
  std::int64_t moved(std::int64_t value, std::int64_t by) const {
    return value + std::clamp(by, lowest_ - value, highest_ - value);
  }
  // Counts from the lowest value. The highest one may lie less than a step beyond the one before.
  Rung index_of(std::int64_t value) const { return (value - lowest_ + step_ - 1) / step_; }
  Rung from_safe_end(Rung index) const {
    return towards_safety_ > 0 ? index_of(highest_) - index : index;
  }
  std::int64_t value_at(Rung rung) const { return moved(lowest_, from_safe_end(rung) * step_); }

  RungAnswers answers() const override {
    RungAnswers all;
    for (const auto& [value, each] : found_.values) {
      all[from_safe_end(index_of(value))].certainty =
          each.standing <= worst_accepted_ ? Certainty::clearly_true : Certainty::clearly_false;
    }
    return all;
  }

  bool want(const std::vector<Rung>& rungs, Effort) override {
    const std::size_t known = found_.values.size();
    for (const Rung rung : rungs) standing_at(value_at(rung));
    return found_.values.size() > known;
  }

  Bracket last_with(CellStanding worst_accepted) {
    worst_accepted_ = worst_accepted;
    while (narrow()) continue;
    return bracket();
  }

  void keep(std::int64_t value, const CellSpec& spec, MeasuredCell cell) {
    const CellStanding standing = standing_of(spec, cell.totals, question_.may_miss);
    if (!cell.rows.empty()) found_.values[value] = {std::move(cell), spec, standing};
  }

  CellStanding standing_at(std::int64_t value) {
    if (!found_.values.contains(value)) {
      CellPlan plan = question_.cell_at(value);
      settle({&plan, 1}, question_.seeds.size(), trials_);
      keep(value, plan.spec,
           trials_.measure(orders_of({&plan, 1}, question_.metrics, question_.seeds)).front());
      throw_if_cancelled();
    }
    return found_.values.at(value).standing;
  }
  bool breaks_at(std::int64_t value) { return standing_at(value) == CellStanding::breaks; }

  bool is_confirmed(std::int64_t value) {
    if (standing_at(value) != CellStanding::holds) return false;
    const Frontier::Value first = found_.values.at(value);
    keep(value, first.spec, trials_.confirm(first));
    return standing_at(value) == CellStanding::holds;
  }

  void look_between_ends() {
    for (int probes = 0; probes < max_probes_between && !found_.holds_between; ++probes) {
      std::map<Rung, MissedBounds> missed;
      for (const auto& [value, each] : found_.values)
        missed[from_safe_end(index_of(value))].insert_range(std::views::keys(each.broken_claims()));
      const std::optional<Rung> between = between_different_misses(missed);
      if (!between) return;
      if (is_confirmed(value_at(*between))) found_.holds_between = value_at(*between);
    }
  }

  void find_ends() {
    const std::int64_t first_break = value_at(*last_with(CellStanding::undecided).first_false);
    const std::optional<Rung> last_held = last_with(CellStanding::holds).last_true;
    // The search assumes that all values beyond the frontier break. A few probes test that.
    const std::int64_t gap = (value_at(index_of(highest_)) - first_break) / (samples_beyond + 1);
    for (std::int64_t i = 1; i <= samples_beyond; ++i) standing_at(first_break + gap * i);
    const std::optional<std::int64_t> clear = nearest_clear_break(first_break);
    if (last_held) retreat(value_at(*last_held), clear.value_or(first_break));
    if (!found_.holds && !breaks_at(value_at(0))) found_.breaks = first_break;
    for (const auto& [value, each] : found_.values) {
      if (clear && is_safer(*clear, value) && each.standing == CellStanding::holds)
        found_.holds_again.push_back(value);
    }
  }

  // A value breaks clearly if all its runs do, or if its failure probability is significantly
  // higher than that of a confirmed value can be.
  std::optional<std::int64_t> nearest_clear_break(std::int64_t from) const {
    const std::uint64_t fresh = Trials::fresh_seeds_for(question_.seeds).size();
    const Interval confirmed = failure_probability(question_.may_miss.of(fresh), fresh);
    std::optional<std::int64_t> nearest;
    for (const auto& [value, each] : found_.values) {
      if (each.standing != CellStanding::breaks || is_safer(value, from)) continue;
      const bool is_clear =
          each.broken_runs() == each.judged_runs() ||
          failure_probability(each.broken_runs(), each.judged_runs()).lies_above(confirmed);
      if (is_clear && (!nearest || is_safer(value, *nearest))) nearest = value;
    }
    return nearest;
  }

  // Returns the largest of 1, 10, 20, 50, 100, 200 and so on steps that fits into the distance.
  // It skips 2 and 5, because a count of servers should not be rounded to an even number. It is
  // also finer than the value that holds, which would otherwise be rounded to 0.
  std::int64_t resolution_for(std::int64_t holding, std::int64_t breaking) const {
    const std::int64_t distance = std::min(std::abs(holding - breaking), std::abs(holding) - step_);
    std::int64_t decade = step_;
    while (decade <= distance / 10) decade *= 10;
    if (decade == step_) return step_;
    return decade * (distance / decade >= 5 ? 5 : distance / decade >= 2 ? 2 : 1);
  }

  // Retreats from `holding` over ever rounder values until one is confirmed, or the range ends.
  void retreat(std::int64_t holding, std::int64_t breaking) {
    std::int64_t resolution = resolution_for(holding, breaking);
    for (;;) {
      if (resolution > step_)
        holding =
            std::clamp(round_towards(towards_safety_, holding, resolution), lowest_, highest_);
      if (is_confirmed(holding)) break;
      if (holding == value_at(0)) return;
      resolution = resolution_for(holding, breaking);
      holding = moved(holding, towards_safety_ * step_);
    }
    found_.breaks = first_break_after(holding, resolution, breaking);
    found_.holds = holding;
  }

  // Returns the nearest value of the same roundness that breaks, unless a nearer one with one more
  // digit is already known to break. Beyond an undecided value, the known break must do.
  std::int64_t first_break_after(std::int64_t holding, std::int64_t resolution,
                                 std::int64_t known) {
    std::int64_t next = holding;
    do {
      next = moved(next, -towards_safety_ * resolution);
    } while (standing_at(next) == CellStanding::holds);
    if (!breaks_at(next)) next = known;
    const std::int64_t finer = std::max(resolution / 10, step_);
    for (const auto& [value, each] : found_.values) {
      const bool is_between = is_safer(holding, value) && is_safer(value, next);
      if (is_between && each.standing == CellStanding::breaks && value % finer == 0) next = value;
    }
    return next;
  }

  const FrontierQuestion& question_;
  std::int64_t lowest_;
  std::int64_t highest_;
  Trials& trials_;
  Frontier& found_;
  std::int64_t step_ = 1;
  std::int64_t towards_safety_ = 1;  // This is 1 if higher values hold, and -1 if lower ones do.
  CellStanding worst_accepted_ = CellStanding::holds;
};

}  // namespace

std::map<std::string, std::uint64_t> Frontier::Value::broken_claims() const {
  std::map<std::string, std::uint64_t> counts;
  for (const RunRow* row : rows) {
    if (row->verdict == Verdict::violated) ++counts[row->property];
  }
  for (const ClaimTotal& each : totals.claims) {
    if (each.kind == ClaimKind::bound && each.worst == ClaimState::broken)
      counts[each.name] += each.runs_with_worst;
  }
  return counts;
}

Frontier find_frontier(const FrontierQuestion& question, Trials& trials) {
  Frontier found;
  try {
    FrontierSearch(question, trials, found).search();
  } catch (const Cancelled&) {
    found.holds = found.breaks = std::nullopt;
  }
  return found;
}

}  // namespace ballast
