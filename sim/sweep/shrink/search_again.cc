// Holds the passes that search for a failure again, in smaller runs.
//
// Delta debugging assumes that a failure survives the removal of an irrelevant item. But an early
// edit changes all later events, so a rare failure mostly vanishes, however small the edit is. A
// large edit then has about the same chance as a small one, and gains far more. See ../README.md.
#include <algorithm>

#include "sim/base/cancellation.h"
#include "sim/run/round_trip.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/random_edit.h"

namespace ballast::shrinking {
namespace {

std::uint64_t random_losses(const FailingRun& run) {
  return run.outcome.counters.dropped[static_cast<std::size_t>(DropReason::lost)];
}

// Counts what a reader of the run has to take in.
struct RunSize {
  std::uint64_t faults = 0;  // Scripted messages count too.
  std::uint64_t requests = 0;
  // A story tells each record and each random loss, except those of real servers.
  std::uint64_t details = 0;

  static RunSize of(const FailingRun& run) {
    const ScheduleSize size = size_of(run.scenario);
    // A stall needs requests until its deadline, which the story only counts.
    if (run.outcome.evidence.stall) return {size.faults + size.messages};
    return {size.faults + size.messages,
            size.has_random_workload ? run.outcome.operations.invoked : size.operations,
            run.scenario.all_have(Ability::visible_steps)
                ? run.outcome.counters.records + random_losses(run)
                : 0};
  }
  bool fits_in(RunSize limit) const {
    return faults <= limit.faults && requests <= limit.requests && details <= limit.details;
  }
};

// The search does not start over once it has found a run of this size.
constexpr RunSize small_run{.faults = 5, .requests = 5, .details = 60};
constexpr std::uint64_t max_attempts = 6;

// A descent ends after so many edits without a gain, or once those have cost a share of the budget.
struct Patience {
  std::size_t edits;
  Ratio share_of_budget;
};
constexpr Patience usual_patience{3000, {1, 10}};
constexpr Patience little_patience{300, {1, 40}};
// A reader takes in such a run at a glance, so it gets little patience.
constexpr RunSize tiny_run{.faults = 2, .requests = 3, .details = 30};

// Estimates the length of the story in events. Each record is told, but only some events. A
// random loss mostly takes a sentence of its own. Most events of a stall lie in the wait for its
// deadline, so there the time before it counts instead: once for the nodes, and once more while the
// clients are active.
std::uint64_t length_of_story(const FailingRun& run) {
  constexpr std::uint64_t events_per_record = 4;
  constexpr std::uint64_t events_per_loss = 20;
  constexpr std::uint64_t events_per_timeout = 100;
  const Counters& counters = run.outcome.counters;
  if (!run.outcome.evidence.stall)
    return counters.events + events_per_record * counters.records +
           events_per_loss * random_losses(run);
  const Duration before = run.outcome.evidence.stall->since - Time{};
  const Duration idle =
      run.scenario.workload ? std::min(run.scenario.workload->earliest_start(), before) : before;
  const auto timeout = static_cast<std::uint64_t>(inactivity_timeout_of(run.scenario).ns) + 1;
  return Ratio{
      static_cast<std::uint64_t>(before.ns) + static_cast<std::uint64_t>((before - idle).ns),
      timeout}
      .of(events_per_timeout);
}

// The search minimises this weight, whose unit is one event. A source of randomness hides what the
// failure needs, so it weighs as much as a fault.
constexpr std::uint64_t weight_of_fault = 200;
constexpr std::uint64_t weight_of_request = 100;
std::uint64_t weight_of(const FailingRun& run) {
  const NetworkSpec& network = run.scenario.network;
  const std::uint64_t sources_of_randomness = static_cast<std::uint64_t>(std::ranges::count_if(
                                                  run.scenario.faults, hits_messages_at_random)) +
                                              (network.latency.min() != network.latency.max()) +
                                              !network.loss.is_zero() +
                                              !network.duplicate.is_zero();
  const RunSize size = RunSize::of(run);
  return weight_of_fault * (size.faults + sources_of_randomness + run.scenario.server_count()) +
         weight_of_request * size.requests + length_of_story(run);
}

// An edit may delay the violation, so the candidates go on for a while after it. What was scheduled
// for that time is dropped.
Scenario base_for_edits(const Search& search, Duration time_step) {
  constexpr std::int64_t steps_after_violation = 200;
  Scenario base = without_event_numbers(search.scenario());
  if (search.outcome().evidence.stall) return base;
  const Duration violated_after = search.outcome().violations.front().at - Time{};
  if (violated_after >= base.duration) return base;
  base.end_at(violated_after + time_step);
  base.duration += time_step * steps_after_violation;
  return base;
}

// Edits the run at random, and goes on from each edit that still fails. Many items remain only
// because they give the others their timing. So the descent also accepts runs that are slightly
// heavier than the lightest so far, and returns to that one in the end.
void descend(Search& search, const EditLimits& limits, Patience patience, std::uint64_t seed) {
  FailingRun lightest = search.best();
  std::uint64_t weight_at_gain = weight_of(lightest);
  std::uint64_t work_at_gain = search.work_spent();
  std::size_t edits = 0;
  std::size_t edits_at_gain = 0;
  const auto is_light_enough = [&](const FailingRun& run) {
    return weight_of(run) < weight_of(lightest) + weight_of_request;
  };
  while (!search.is_nearly_over()) {
    if (RunSize::of(lightest).fits_in(tiny_run)) patience = little_patience;
    const std::size_t last_edit = edits_at_gain + patience.edits;
    const std::uint64_t last_work = work_at_gain + search.share_of_budget(patience.share_of_budget);
    if (edits >= last_edit || search.work_spent() >= last_work) break;

    const Scenario base = base_for_edits(search, limits.time_step());
    const auto edited = [&](std::size_t i) {
      return randomly_edited(base, search.best().work, limits,
                             Stream(seed, Purpose::choice, edits + i));
    };
    const std::optional<std::size_t> found = search.try_each(
        last_edit - edits, edited, {last_work - search.work_spent(), is_light_enough});
    if (!found) break;
    edits += *found + 1;
    if (weight_of(search.best()) < weight_of(lightest)) lightest = search.best();
    // Saving a few events is no gain, or the descent would creep on for long.
    if (weight_of(lightest) + weight_of_request / 2 > weight_at_gain) continue;
    weight_at_gain = weight_of(lightest);
    work_at_gain = search.work_spent();
    edits_at_gain = edits;
  }
  search.adopt(std::move(lightest));
}

void attempt_descent(Search& search, const EditLimits& limits, std::uint64_t attempt) try {
  // Final reads and closed loops adapt to a change of the faults, and a script does not. So most
  // faults go before the workload is scripted.
  if (size_of(search.scenario()).has_random_workload) {
    descend(search, limits, little_patience, /*seed=*/2 * attempt);
    script_operations(search);
    keep_named_operations(search);
    drop_other_keys(search);
  }
  arm_crashes_late(search);
  descend(search, limits, usual_patience, /*seed=*/2 * attempt + 1);
  end_at_violation(search);
} catch (const Cancelled&) {
  return;  // A pass was recording a run. The caller still has to choose among the attempts.
}

}  // namespace

// A descent may end in a run from which no edit leads on. Starting over is then more likely to help
// than more patience, as long as the budget can pay for a whole descent.
void search_again(Search& search) {
  const FailingRun start = search.best();
  const EditLimits limits(search);
  // The user will recognise a small schedule of their own, so it keeps its seed and its times.
  if (!limits.may_rearrange_faults() && RunSize::of(start).fits_in(small_run)) return;
  FailingRun lightest = start;
  const std::uint64_t last_fresh_start = search.share_of_budget({2, 5});
  for (std::uint64_t attempt = 0; attempt < max_attempts && !search.is_nearly_over(); ++attempt) {
    const bool starts_over = search.work_spent() < last_fresh_start;
    search.adopt(starts_over ? start : lightest);
    // Some failures need the user's workload, such as a stale read. So every other fresh start
    // keeps it.
    if ((attempt % 2 == 0 || !starts_over) &&
        RunSize::of(search.best()).requests > small_run.requests)
      try_revealing_workload(search, attempt);
    attempt_descent(search, limits, attempt);
    if (weight_of(search.best()) < weight_of(lightest)) lightest = search.best();
    if (RunSize::of(lightest).fits_in(small_run)) break;
  }
  search.set_stopped_early(search.is_nearly_over() && !RunSize::of(lightest).fits_in(small_run));
  search.adopt(std::move(lightest));
}

}  // namespace ballast::shrinking
