#include "sim/sweep/shrink/shrink.h"

#include <algorithm>

#include "sim/explain/needs.h"
#include "sim/scenario/minimal.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/strategy.h"

namespace ballast {
namespace {

// Counts the random operations and the randomly lost or duplicated messages as if they were
// scripted, so that the size can be compared with that of the shrunk schedule.
ScheduleSize size_before_shrinking(const Scenario& failing, const RunOutcome& outcome) {
  ScheduleSize size = shrinking::size_of(failing);
  size.operations = outcome.operations.invoked;
  size.has_random_workload = false;
  size.messages += outcome.counters.dropped[static_cast<std::size_t>(DropReason::lost)] +
                   outcome.counters.duplicated;
  return size;
}

// A candidate's history is checked with a smaller budget than its scenario states. With the whole
// budget, the check may come to another key first. The result must say what a replay will say.
// Returns false if the failure is gone then.
bool fails_with_whole_budget(shrinking::Search& search) {
  if (!search.scenario().check.linearizable) return true;
  search.adopt({search.scenario(), search.outcome(), /*work=*/0});
  const shrinking::Evaluation result = search.evaluate(search.scenario());
  if (result.has_same_cause()) search.adopt(result.run);
  return result.has_same_cause() || result.kind == shrinking::Evaluation::Kind::not_run;
}

// REQUIRES that `without` holds with its own seed.
Need need_of_item(const std::optional<Scenario>& without, shrinking::Search& search) {
  const auto fails = [&](Scenario candidate, std::uint64_t variation) -> std::optional<bool> {
    if (search.is_over()) return std::nullopt;
    candidate.seed = mix(candidate.seed) + variation;
    return search.evaluate(std::move(candidate)).has_same_cause();
  };
  const auto compare = [&](std::uint64_t variation) -> Trial {
    if (variation == 0) return {.fails_without = false};
    return {fails(search.scenario(), variation), fails(without.value(), variation)};
  };
  return need_of(compare, search.scenario().all_have(Ability::cheap_experiments) ? 2 : 0);
}

}  // namespace

std::uint64_t shrink_work_for(const Scenario& scenario) {
  constexpr std::uint64_t slow_run_factor = 3;
  return usual_shrink_work * (scenario.all_have(Ability::quick_runs) ? 1 : slow_run_factor);
}

ShrinkResult shrink(const Scenario& failing, const RunOutcome& outcome,
                    const ShrinkOptions& options, WorkerPool& pool) {
  shrinking::Search search(failing, outcome, options, pool);
  ShrinkResult result;
  result.reproduced = shrinking::run_strategy(search);
  result.ended = search.end();
  shrinking::restore_default_checks(search, failing);
  if (result.reproduced && !fails_with_whole_budget(search)) {
    result.reproduced = false;
    search.adopt({failing, outcome});
  }
  result.scenario = search.scenario();
  result.outcome = search.outcome();
  result.runs = search.runs();
  result.other_cause_runs = search.other_cause_runs();
  result.before = size_before_shrinking(failing, outcome);
  name_groups(result.scenario);
  result.after = shrinking::size_of(result.scenario);
  // The explanation has a budget of its own, so that it also follows a search that has spent its
  // budget, unless that has left more items than anybody would read about.
  const bool is_readable =
      result.is_complete() || result.after.items() <= shrinking::max_items_of_readable_schedule;
  if (result.reproduced && options.explain && is_readable) {
    result.ablation = ablation(result.scenario, result.outcome, options, pool);
    for (const Ablation& each : result.ablation)
      result.runs += each.answer != Ablation::Answer::not_tried;
  }
  return result;
}

std::vector<Ablation> ablation(const Scenario& failing, const RunOutcome& outcome,
                               const ShrinkOptions& options, WorkerPool& pool) {
  using Kind = shrinking::Evaluation::Kind;
  shrinking::Search search(failing, outcome, options, pool);
  const shrinking::ScheduleItems items(search.scenario());
  const std::vector<shrinking::Evaluation> results =
      search.evaluate_all(items.size(), [&](std::size_t i) { return items.without({i}); });
  std::vector<Ablation> effects;
  std::vector<std::size_t> removable;
  for (std::size_t i = 0; i < results.size(); ++i) {
    Ablation& effect = effects.emplace_back();
    effect.item = items.text(i);
    if (results[i].kind == Kind::held) {
      effect.answer = Ablation::Answer::holds;
    } else if (results[i].kind == Kind::inconclusive || results[i].kind == Kind::invalid) {
      effect.answer = Ablation::Answer::inconclusive;
      const std::vector<Note>& reasons = results[i].run.outcome.reasons;
      effect.detail = reasons.empty() ? "the scenario would be invalid" : reasons.front().message;
    } else if (results[i].kind == Kind::same_cause) {
      effect.answer = Ablation::Answer::violated;
      removable.push_back(i);
    } else if (results[i].kind == Kind::other_cause) {
      effect.answer = Ablation::Answer::other_cause;
      const std::string& property = results[i].run.outcome.violations.front().property;
      if (property != search.original().cause.property) effect.detail = property;
    }
  }
  // Two items may stand in for each other, so that either can be removed, but not both.
  for (const std::size_t i : removable) {
    for (const std::size_t j : removable) {
      if (i == j) continue;
      const Kind without_both =
          search.is_over() ? Kind::not_run
                           : search.evaluate(items.without({std::max(i, j), std::min(i, j)})).kind;
      if (without_both == Kind::not_run)
        effects[i].answer = Ablation::Answer::not_tried;
      else if (without_both == Kind::held || without_both == Kind::other_cause)
        effects[i].redundant_with.push_back(items.text(j));
    }
  }
  for (std::size_t i = 0; i < effects.size(); ++i) {
    effects[i].only_shifts_events = effects[i].answer == Ablation::Answer::holds &&
                                    need_of_item(items.without({i}), search) == Need::not_needed;
  }
  return effects;
}

}  // namespace ballast
