#include "sim/sweep/shrink/search.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/scenario/cross_validation.h"

namespace ballast::shrinking {
namespace {

// A candidate may execute this multiple of the best run's events, plus an allowance that matters
// for very short runs. Higher limits would accept failures that come later, but spend more on the
// many candidates that never fail.
constexpr std::uint64_t candidate_event_factor = 4;
constexpr std::uint64_t candidate_event_allowance = 20'000;

// The last fifth of the time is reserved; see Search::nearly_out_of_time().
std::uint64_t without_reserve(std::uint64_t milliseconds) {
  return milliseconds - milliseconds / 5;
}

// Without the written scenario, this has to guess. A fault counts as a profile's if it is optional,
// or if it disturbs messages at random from the start of the run.
bool has_only_random_faults(const Scenario& failing, const Scenario* user_scenario) {
  const auto looks_random = [](const Fault& fault) {
    return fault.optional || (fault.at == Time{} && hits_messages_at_random(fault));
  };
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
  return {.cause = cause_of(failing, outcome),
          .duration = failing.duration,
          .user_scenario = user_scenario,
          .unvaried_scenario =
              options_json(failing) == options_json(user_scenario) ? nullptr : &user_scenario,
          .has_only_random_faults = has_only_random_faults(failing, options.user_scenario)};
}

}  // namespace

Search::Search(const Scenario& failing, const RunOutcome& outcome, const ShrinkOptions& options)
    : parallel_trials_(options.jobs, options.milliseconds, options.interrupted),
      early_deadline_(/*jobs=*/1, without_reserve(options.milliseconds), options.interrupted),
      original_(original_failure_of(failing, outcome, options)),
      best_{failing, outcome} {
  best_.scenario.notes.clear();  // A pass may remove the settings that the notes are about.
}

Evaluation Search::evaluate(std::optional<Scenario> candidate) const {
  Evaluation result;
  result.kind = Evaluation::Kind::invalid;
  if (!candidate || !is_valid(*candidate)) return result;

  const BudgetSpec own_budget = candidate->budget;
  const std::uint64_t max_events =
      candidate_event_factor * best_.outcome.counters.events + candidate_event_allowance;
  candidate->budget.events = std::min(own_budget.events, max_events);
  RunOutcome found = run(*candidate, {.interrupted = interrupted()});
  candidate->budget = own_budget;
  result.events = found.counters.events;
  result.kind = Evaluation::Kind::no_violation;
  if (found.verdict != Verdict::violated) return result;

  const bool is_same = is_same_failure(cause_of(*candidate, found), original_.cause,
                                       /*may_become_stale_read=*/original_.has_only_random_faults);
  result.kind = is_same ? Evaluation::Kind::same_cause : Evaluation::Kind::other_cause;
  result.run.outcome = std::move(found);
  if (is_same) result.run.scenario = std::move(*candidate);
  return result;
}

std::vector<Evaluation> Search::evaluate_all(std::size_t count, const CandidateAt& candidate_at) {
  std::vector<Evaluation> results(count);
  parallel_trials_.run_all(count, [&](std::size_t i) { results[i] = evaluate(candidate_at(i)); });
  return results;
}

std::optional<std::size_t> Search::try_each(std::size_t count, const CandidateAt& candidate_at) {
  if (out_of_events()) return std::nullopt;
  std::vector<Evaluation> results(count);
  const std::optional<std::size_t> found = parallel_trials_.find_first(count, [&](std::size_t i) {
    results[i] = evaluate(candidate_at(i));
    return results[i].has_same_cause();
  });
  // Other threads may have run candidates beyond the adopted one. Counting those would make the
  // event limit, and with it the result, depend on the number of jobs.
  if (found) results.resize(*found + 1);
  for (const Evaluation& each : results) {
    runs_ += each.kind != Evaluation::Kind::not_run && each.kind != Evaluation::Kind::invalid;
    other_cause_runs_ += each.kind == Evaluation::Kind::other_cause;
    events_spent_ += each.events;
  }
  if (found) best_ = std::move(results[*found].run);
  return found;
}

bool Search::try_scenario(Scenario candidate) {
  const auto with_seed = [&](std::size_t offset) {
    std::optional<Scenario> reseeded = candidate;
    reseeded->seed += offset;
    return reseeded;
  };
  return try_each(seeds_per_candidate_, with_seed).has_value();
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
      const auto found = try_each(chunks * seeds_per_candidate_, [&](std::size_t i) {
        const std::size_t chunk = i / seeds_per_candidate_;
        std::optional<Scenario> candidate = candidate_with(without(begin + chunk * size, size));
        if (candidate) candidate->seed = best_.scenario.seed + i % seeds_per_candidate_;
        return candidate;
      });
      if (!found) break;
      begin += *found / seeds_per_candidate_ * size;
      const auto from = remaining.begin() + static_cast<std::ptrdiff_t>(begin);
      remaining.erase(from,
                      from + static_cast<std::ptrdiff_t>(std::min(size, remaining.size() - begin)));
    }
  }
}

}  // namespace ballast::shrinking
