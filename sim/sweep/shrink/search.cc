#include "sim/sweep/shrink/search.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"
#include "sim/base/work_meter.h"
#include "sim/scenario/cross_validation.h"
#include "sim/trials/wall_clock.h"

namespace ballast::shrinking {
namespace {

// A candidate may execute this multiple of the best run's events, plus an allowance that matters
// for very short runs. Higher limits would accept failures that come later, but spend more on the
// many candidates that never fail.
constexpr std::uint64_t candidate_event_factor = 4;
constexpr std::uint64_t candidate_event_allowance = 20'000;
// The check of a candidate's history may take this many steps more than the whole best run took.
// Some histories are a thousand times harder than others, and it is cheaper to try the next one.
constexpr std::uint64_t checker_step_allowance = 20'000;

// Without the written scenario, this has to guess.
bool has_only_random_faults(const Scenario& failing, const Scenario* user_scenario, Time start) {
  const auto looks_random = [&](const Fault& fault) { return looks_drawn(fault, start); };
  return failing.has_random_faults &&
         (user_scenario != nullptr ? user_scenario->faults.empty()
                                   : std::ranges::all_of(failing.faults, looks_random));
}

std::string options_json(const Scenario& scenario) {
  std::string json;
  JsonWriter writer(json);
  writer.begin_array();
  for (const NodeGroup& group : scenario.groups)
    group.algorithm->config.write(writer, group.config);
  return json;
}

OriginalFailure original_failure_of(const Scenario& failing, const RunOutcome& outcome,
                                    const ShrinkOptions& options) {
  SIM_ASSERT(!outcome.violations.empty(), "only a run with a violation can be shrunk");
  const Scenario& user_scenario =
      options.user_scenario != nullptr ? *options.user_scenario : failing;
  const bool has_drawn_faults =
      has_only_random_faults(failing, options.user_scenario, outcome.workload_start);
  const bool has_fresh_keys = failing.workload && failing.workload->has_fresh_keys();
  return {.cause = cause_of(failing, outcome),
          .user_scenario = user_scenario,
          .unvaried_scenario =
              options_json(failing) == options_json(user_scenario) ? nullptr : &user_scenario,
          .has_only_random_faults = has_drawn_faults,
          .spacing = Spacing(as_it_happened(failing, outcome),
                             {.faults = !has_drawn_faults, .script = has_script(user_scenario)}),
          .may_use_fresh_keys =
              has_fresh_keys || (failing.has_random_faults && !failing.has_fixed_keys)};
}

Evaluation::Kind kind_of(const Scenario& candidate, const RunOutcome& found, const Cause& wanted) {
  using enum Evaluation::Kind;
  if (found.verdict != Verdict::violated)
    return found.verdict == Verdict::held ? held : inconclusive;
  return is_same_failure(cause_of(candidate, found), wanted) ? same_cause : other_cause;
}

}  // namespace

Search::Search(const Scenario& failing, const RunOutcome& outcome, const ShrinkOptions& options,
               WorkerPool& pool)
    : pool_(pool),
      budget_(options.budget),
      progress_(options.progress),
      begun_(wall_milliseconds()),
      original_(original_failure_of(failing, outcome, options)),
      best_{failing, outcome} {
  best_.scenario.notes.clear();  // A pass may remove the settings that the notes are about.
}

Spacing Search::spacing() const {
  Spacing allowed = original_.spacing;
  allowed.include(best_.scenario);
  return allowed;
}

bool Search::has_spent(Ratio share) const {
  return is_cancelled() || (budget_.work != 0 && work_spent_ >= share.of(budget_.work)) ||
         (budget_.milliseconds != 0 &&
          wall_milliseconds() - begun_ >= share.of(budget_.milliseconds));
}

std::uint64_t Search::share_of_budget(Ratio share) const {
  const std::uint64_t whole = budget_.work != 0 ? budget_.work : shrink_work_for(best_.scenario);
  return std::max<std::uint64_t>(share.of(whole), 1);
}

ShrinkEnd Search::end() const {
  if (!is_over() && !stopped_early_) return ShrinkEnd::complete;
  if (is_cancelled()) return ShrinkEnd::interrupted;
  return budget_.milliseconds != 0 ? ShrinkEnd::time_over : ShrinkEnd::work_spent;
}

Evaluation Search::run_candidate(std::optional<Scenario> candidate, Recorder* recorder) const {
  Evaluation result;
  result.kind = Evaluation::Kind::invalid;
  if (!candidate || !is_valid(*candidate)) return result;

  const BudgetSpec own_budget = candidate->budget;
  const std::uint64_t max_events =
      candidate_event_factor * best_.outcome.counters.events + candidate_event_allowance;
  candidate->budget.events = std::min(own_budget.events, max_events);
  const std::optional<Linearizable> own_check = candidate->check.linearizable;
  if (own_check && best_.work != 0) {
    candidate->check.linearizable->budget =
        std::min(own_check->budget, best_.work + checker_step_allowance);
  }
  const WorkMeter meter;
  RunOutcome found = run(*candidate, demands_of(*candidate), {.recorder = recorder});
  result.run.work = meter.units();
  candidate->budget = own_budget;
  candidate->check.linearizable = own_check;

  result.kind = kind_of(*candidate, found, original_.cause);
  if (result.kind != Evaluation::Kind::held) result.run.outcome = std::move(found);
  if (result.has_same_cause()) result.run.scenario = std::move(*candidate);
  return result;
}

Evaluation Search::evaluate(std::optional<Scenario> candidate, Recorder* recorder) try {
  Evaluation result = run_candidate(std::move(candidate), recorder);
  work_spent_ += result.run.work;
  return result;
} catch (const Cancelled&) {
  return {};
}

void Search::count_trial() {
  ++runs_;
  if (progress_) progress_();
}

// Other threads may have run candidates beyond the last one that is consumed. Their work does not
// count, or the result would depend on the number of jobs.
void Search::evaluate_in_order(std::size_t count, const CandidateAt& candidate_at,
                               const std::function<bool(std::size_t, Evaluation)>& consume) try {
  if (is_over()) return;
  pool_.run_in_order(
      count, [&](std::size_t i) { return run_candidate(candidate_at(i)); },
      [&](std::size_t i, Evaluation result) {
        work_spent_ += result.run.work;
        if (progress_ && result.kind != Evaluation::Kind::invalid) progress_();
        return consume(i, std::move(result)) && !is_over();
      });
} catch (const Cancelled&) {
  return;  // From now on, is_over() holds.
}

std::vector<Evaluation> Search::evaluate_all(std::size_t count, const CandidateAt& candidate_at) {
  std::vector<Evaluation> results(count);
  evaluate_in_order(count, candidate_at, [&](std::size_t i, Evaluation result) {
    results[i] = std::move(result);
    return true;
  });
  return results;
}

std::optional<std::size_t> Search::try_each(std::size_t count, const CandidateAt& candidate_at,
                                            const TrialTerms& terms) {
  const std::uint64_t work_before = work_spent_;
  std::optional<std::size_t> found;
  FailingRun simpler;  // Later candidates may still be reading the best run.
  evaluate_in_order(count, candidate_at, [&](std::size_t i, Evaluation result) {
    runs_ += result.kind != Evaluation::Kind::invalid;
    other_cause_runs_ += result.kind == Evaluation::Kind::other_cause;
    if (!result.has_same_cause() || (terms.accepts && !terms.accepts(result.run)))
      return terms.max_work == 0 || work_spent_ - work_before < terms.max_work;
    found = i;
    simpler = std::move(result.run);
    return false;
  });
  if (found) best_ = std::move(simpler);
  return found;
}

bool Search::try_scenario(Scenario candidate) {
  return try_each(1, [&](std::size_t) { return std::move(candidate); }).has_value();
}

// Delta debugging (Zeller and Hildebrandt 2002): removes everything, then halves, and so on down to
// single items. The step "reduce to subset" is omitted; a 1-minimal result does not need it.
void Search::minimize(std::size_t count, const CandidateWith& candidate_with) {
  std::vector<std::size_t> remaining(count);
  for (std::size_t i = 0; i < count; ++i) remaining[i] = i;
  const auto without = [&](std::size_t begin, std::size_t size) {
    std::vector<bool> kept(count, false);
    for (std::size_t i = 0; i < remaining.size(); ++i) {
      if (i < begin || i >= begin + size) kept[remaining[i]] = true;
    }
    return kept;
  };
  for (std::size_t size = count; size > 0; size = size == 1 ? 0 : (size + 1) / 2) {
    for (std::size_t begin = 0; begin < remaining.size();) {
      const std::size_t chunks = (remaining.size() - begin + size - 1) / size;
      const auto found = try_each(chunks, [&](std::size_t chunk) {
        return candidate_with(without(begin + chunk * size, size));
      });
      if (!found) break;
      begin += *found * size;
      const auto from = remaining.begin() + static_cast<std::ptrdiff_t>(begin);
      remaining.erase(from,
                      from + static_cast<std::ptrdiff_t>(std::min(size, remaining.size() - begin)));
    }
  }
}

}  // namespace ballast::shrinking
