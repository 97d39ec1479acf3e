// Holds the passes that rearrange a schedule of random faults.
//
// Delta debugging ends when no single item can go. In a schedule of random faults, many items then
// remain only because they give the others their timing. So the shrinker takes a random walk among
// the schedules that fail: it moves items, changes the seed, and tries removals on the way.
#include <algorithm>

#include "sim/base/assert.h"
#include "sim/run/round_trip.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/random_edit.h"

namespace ballast::shrinking {
namespace {

using namespace literals;

// cut_time_spans() divides the run into 2, 4, 8 and 16 spans, as long as the average span has more
// than a few items. Finer cuts would cost more runs and remove less.
constexpr std::size_t max_spans = 16;
constexpr std::size_t few_items_per_span = 4;
// A cut changes all later random draws, so it gets several seeds. A larger schedule gets more of
// them, because a successful cut removes more.
constexpr std::size_t items_per_extra_seed = 8;
constexpr std::size_t max_seeds_per_cut = 24;

// The walk gives up after this many edits per item without a gain, or after this many simulated
// events in all. Higher limits trade time for a chance of a smaller result.
constexpr std::uint64_t fruitless_edits_per_item = 1000;
constexpr std::uint64_t max_walk_events = 20'000'000;
// The edits of a batch can run in parallel. The limits above are only checked between batches.
constexpr std::size_t edits_per_batch = 64;
// An edit may delay the violation, so a candidate runs this many time steps beyond it.
constexpr std::int64_t steps_after_violation = 200;
// The run may grow by this many inactivity timeouts, so that timers can expire by themselves in
// place of faults. Without a limit, the walk could drift to ever longer runs.
constexpr std::int64_t max_added_timeouts = 4;

// Returns the largest power of ten that is at most a quarter of a round trip, and at least 1 us.
// Such a step is fine enough to move an item between two messages, and adds few digits.
Duration time_step_for(const Scenario& scenario) {
  const Duration max_step = round_trip(scenario) / 4;
  Duration step = 1_us;
  while (step * 10 <= max_step) step = step * 10;
  return step;
}

// Whether a fault lasts longer than every fault of its kind in `base`. Correct code may rely on a
// profile's limits for pauses, delays and clock faults, so only crashes and severed links may grow.
bool has_overlong_fault(const Scenario& candidate, const Scenario& base) {
  return std::ranges::any_of(candidate.faults, [&](const Fault& fault) {
    if (!fault.lasts || severs_links(fault) || fault.action.is<Crash>()) return false;
    return std::ranges::none_of(base.faults, [&](const Fault& old) {
      return old.action.index() == fault.action.index() && (!old.lasts || old.lasts >= fault.lasts);
    });
  });
}

// Measures the progress of the walk: items, servers and sources of randomness count one each. No
// random edit raises this number, so the walk can adopt every edit that still fails.
std::uint64_t complexity(const Scenario& scenario) {
  return size_of(scenario).items() + scenario.server_count() +
         (scenario.network.latency.min() != scenario.network.latency.max()) +
         static_cast<std::uint64_t>(
             std::ranges::count_if(scenario.faults, hits_messages_at_random));
}

// A reader takes in such a schedule at a glance, so it is not worth thousands of further runs.
bool is_easy_to_read(const Scenario& scenario) {
  constexpr std::uint64_t max_faults_and_messages = 3;
  constexpr std::uint64_t max_operations = 4;
  const ScheduleSize size = size_of(scenario);
  return size.faults + size.messages <= max_faults_and_messages &&
         size.operations <= max_operations &&
         std::ranges::none_of(scenario.faults, hits_messages_at_random);
}

// Divides the time before the final reads into equal spans, and tries to cut out one of them.
// Returns whether that has succeeded.
bool cut_one_span(Search& search, std::size_t spans) {
  const Scenario base = search.scenario();
  const std::uint64_t items = search.item_count();
  const bool has_reads = base.workload && base.workload->final_reads;
  const Duration whole = has_reads ? base.workload->final_reads->at - Time{} : base.duration;
  const Duration length = whole / static_cast<std::int64_t>(spans);
  const std::size_t seeds =
      std::min<std::size_t>(1 + items / items_per_extra_seed, max_seeds_per_cut);
  const auto candidate_at = [&](std::size_t i) -> std::optional<Scenario> {
    const std::size_t seed_offset = i / spans;
    Scenario candidate = base;
    cut_time_span(candidate, Time{} + length * static_cast<std::int64_t>(i % spans), length);
    candidate.seed += seed_offset;
    // The failure may depend on the present options, so every other seed keeps them.
    if (seed_offset % 2 == 1) {
      Stream random(candidate.seed, Purpose::choice, 0);
      redraw_options(candidate, search.original().unvaried_scenario, random);
    }
    if (size_of(candidate).items() >= items) return std::nullopt;
    return candidate;
  };
  return search.try_each(spans * seeds, candidate_at).has_value();
}

// Adopts the first edit of a batch that still fails. Returns how many edit seeds that has used.
std::uint64_t try_edits(Search& search, std::uint64_t first_edit_seed, Duration time_step,
                        Duration max_duration) {
  Scenario base = search.scenario();
  base.end_at(search.outcome().violations.front().at - Time{} + time_step);
  if (!search.outcome().evidence.stall) base.duration += time_step * steps_after_violation;
  const std::optional<std::size_t> found = search.try_each(edits_per_batch, [&](std::size_t i) {
    std::optional<Scenario> candidate =
        randomly_edited(base, search.original().unvaried_scenario, time_step, first_edit_seed + i);
    if (candidate && (candidate->duration > max_duration || has_overlong_fault(*candidate, base)))
      candidate.reset();
    return candidate;
  });
  return found ? *found + 1 : edits_per_batch;
}

}  // namespace

void cut_time_spans(Search& search) {
  SIM_ASSERT(search.original().has_only_random_faults, "only random faults may be rearranged");
  std::size_t spans = 2;
  while (spans <= max_spans && spans * few_items_per_span < search.item_count()) {
    if (cut_one_span(search, spans)) {
      end_at_violation(search);
    } else {
      spans *= 2;
    }
  }
}

bool random_walk(Search& search, std::uint64_t target_items) {
  SIM_ASSERT(search.original().has_only_random_faults, "only random faults may be rearranged");
  const Duration time_step = time_step_for(search.scenario());
  const Duration max_duration = search.scenario().duration +
                                inactivity_timeout_of(search.scenario()) * max_added_timeouts +
                                time_step * steps_after_violation;
  const std::uint64_t event_limit = search.events_spent() + max_walk_events;
  // The search holds the current position of the walk. The edits after the last gain simplify
  // nothing, so the walk returns to this run in the end.
  FailingRun simplest = search.best();
  std::uint64_t edits = 0;
  std::uint64_t edits_at_last_gain = 0;
  while (search.item_count() > target_items && !is_easy_to_read(simplest.scenario)) {
    const bool is_stuck =
        edits - edits_at_last_gain >= fruitless_edits_per_item * search.item_count();
    if (is_stuck || search.events_spent() >= event_limit || search.is_nearly_over()) break;
    edits += try_edits(search, /*first_edit_seed=*/edits, time_step, max_duration);
    if (complexity(search.scenario()) < complexity(simplest.scenario)) {
      simplest = search.best();
      edits_at_last_gain = edits;
    }
  }
  search.adopt(std::move(simplest));
  search.set_stopped_early(search.is_nearly_over() && !is_easy_to_read(search.scenario()));
  return edits_at_last_gain > 0;
}

}  // namespace ballast::shrinking
