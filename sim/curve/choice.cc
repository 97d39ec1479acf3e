#include "sim/curve/choice.h"

#include <algorithm>
#include <array>

#include "sim/base/cancellation.h"

namespace ballast {
namespace {

// A lower key is better. A metric without a value ranks last, and before it comes one whose lower
// limit leaves open how bad it is.
std::vector<std::pair<int, WideSigned>> ranking_key(const PairedComparison& setting) {
  std::vector<std::pair<int, WideSigned>> key;
  for (const MetricComparison& each : setting.metrics) {
    const MetricEstimate& estimate = each.values[0];
    const bool may_be_worse =
        !estimate.is_settled || (estimate.limited_runs > 0 && !each.metric.higher_is_better);
    key.emplace_back(estimate.runs == 0 ? 2
                     : may_be_worse     ? 1
                                        : 0,
                     each.metric.higher_is_better ? -estimate.value : estimate.value);
  }
  return key;
}

// Returns the indexes of the acceptable settings that have a value, the best first.
std::vector<std::size_t> ranked_candidates(const std::vector<Choice::Setting>& settings) {
  std::vector<std::size_t> candidates;
  for (std::size_t i = 0; i < settings.size(); ++i) {
    if (settings[i].is_acceptable && settings[i].first.metrics[0].values[0].runs > 0)
      candidates.push_back(i);
  }
  std::ranges::stable_sort(candidates, {},
                           [&](std::size_t i) { return ranking_key(settings[i].first); });
  return candidates;
}

// Adds up how far the values lie beyond their bounds, each in millionths of the larger of the two.
WideSigned distance_from_bounds(const Scenario& scenario, const PairedComparison& setting) {
  constexpr WideSigned whole = 1'000'000;
  WideSigned distance = 0;
  if (!scenario.expect) return distance;
  for (const Requirement& required : scenario.expect->bounds) {
    const MetricEstimate& estimate = setting.of(required.metric.name).values[0];
    const WideSigned bound = WideSigned{required.bound} << fine_bits;
    const auto [smaller, larger] = std::minmax(estimate.value, bound);
    if (estimate.runs == 0) {
      distance += whole;
    } else if (larger > 0 &&
               !required.is_met_by(static_cast<std::uint64_t>(estimate.value >> fine_bits))) {
      distance += (larger - smaller) * whole / larger;
    }
  }
  return distance;
}

std::optional<std::size_t> closest_setting(std::span<const CellPlan> plans,
                                           const std::vector<Choice::Setting>& settings) {
  std::vector<std::size_t> safe;
  for (std::size_t i = 0; i < settings.size(); ++i) {
    if (settings[i].latest().variants[0].violated == 0) safe.push_back(i);
  }
  if (safe.empty()) return std::nullopt;
  return std::ranges::min(safe, {}, [&](std::size_t i) {
    const Choice::Setting& each = settings[i];
    // Only settings that have passed the first seeds have fresh runs, so those rank first.
    const PairedComparison& latest = each.latest();
    return std::tuple(!each.fresh, latest.variants[0].misses(),
                      distance_from_bounds(plans[i].scenario, latest));
  });
}

// Tests the choice against each other candidate. The confidence holds for all of them together.
void find_ties_and_trade_offs(const std::vector<MeasuredCell>& cells,
                              const ChoiceQuestion& question,
                              const std::vector<std::size_t>& rivals, Choice& choice) {
  if (rivals.empty()) return;
  const Ratio confidence = for_all(question.confidence, rivals.size());
  std::vector<TradeOff> largest(question.metrics.size());
  for (const std::size_t rival : rivals) {
    const PairedComparison pair = compare_cells(std::array{cells[*choice.chosen], cells[rival]},
                                                question.metrics, confidence);
    choice.settings[rival].is_tied = !pair.metrics[0].is_better(0, 1);
    for (std::size_t m = 1; m < pair.metrics.size(); ++m) {
      const MetricComparison& each = pair.metrics[m];
      if (!pair.is_worse(each, 0, 1)) continue;
      const WideSigned difference = each.values[0].value - each.values[1].value;
      const WideSigned gain = each.metric.higher_is_better ? -difference : difference;
      if (gain > largest[m].gain) largest[m] = {m, rival, gain};
    }
  }
  std::erase_if(largest, [](const TradeOff& each) { return each.gain == 0; });
  choice.trade_offs = largest;
}

}  // namespace

Choice choose(std::span<const CellPlan> plans, const ChoiceQuestion& question,
              const SeedList& seeds, Trials& trials) {
  Choice choice;
  choice.fresh_seeds = Trials::fresh_seeds_for(seeds);
  const std::vector<MeasuredCell> cells = trials.measure(orders_of(plans, question.metrics, seeds));
  const auto judge = [&](std::size_t i, const MeasuredCell& cell) {
    choice.settings[i].is_acceptable =
        standing_of(plans[i].spec, cell.totals, question.may_miss) == CellStanding::holds;
    return compare_cells({&cell, 1}, question.metrics, question.confidence);
  };
  choice.settings.resize(cells.size());
  for (std::size_t i = 0; i < cells.size(); ++i) choice.settings[i].first = judge(i, cells[i]);
  std::vector<std::size_t> rivals;
  try {
    throw_if_cancelled();
    for (const std::size_t i : ranked_candidates(choice.settings)) {
      if (choice.chosen) {
        rivals.push_back(i);
        continue;
      }
      choice.settings[i].fresh = judge(i, trials.confirm(cells[i]));
      if (choice.settings[i].is_acceptable) choice.chosen = i;
    }
  } catch (const Cancelled&) {
    return choice;
  }
  find_ties_and_trade_offs(cells, question, rivals, choice);
  if (std::ranges::none_of(choice.settings, &Choice::Setting::is_acceptable))
    choice.closest = closest_setting(plans, choice.settings);
  return choice;
}

}  // namespace ballast
