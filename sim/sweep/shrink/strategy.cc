// Holds the tables that say in which order the passes run. The order affects the cost of shrinking
// and the size of its result, but any order ends with a scenario that shows the failure.
#include "sim/sweep/shrink/strategy.h"

#include <algorithm>
#include <array>
#include <span>

#include "sim/base/cancellation.h"
#include "sim/sweep/shrink/passes.h"

namespace ballast::shrinking {
namespace {

// These numbers of seeds trade runs for removals; see Search::seeds_per_candidate().
constexpr std::uint64_t seeds_for_explicit_faults = 16;
constexpr std::uint64_t seeds_for_triggered_faults = 64;
// shrink_user_faults() makes two attempts. These limits, in simulated events, keep its early
// steps from using up the budget of the later ones.
constexpr std::uint64_t events_for_explicit_faults = 8'000'000;
constexpr std::uint64_t events_for_triggered_faults = 3 * events_for_explicit_faults;

bool always(const Search&) { return true; }
bool if_random_faults(const Search& search) { return search.original().has_only_random_faults; }
bool if_runs_are_expensive(const Search& search) {
  return !search.original().user_scenario.all_have(Ability::quick_runs);
}
bool if_random_faults_and_cheap_runs(const Search& search) {
  return if_random_faults(search) && !if_runs_are_expensive(search);
}
bool if_template(const Search& search) { return search.scenario().has_template(); }
bool if_final_reads(const Search& search) {
  return search.scenario().workload && search.scenario().workload->final_reads;
}

// A pass tries one kind of simplification on the best scenario so far.
struct Pass {
  void (*run)(Search&);
  // The condition is tested when the pass has its turn, so it sees the work of earlier passes.
  bool (*applies)(const Search&) = always;
};

// --- The tables ----------------------------------------------------------------------------------

// These passes run once, as soon as the faults have explicit times and nodes.
constexpr auto preparing_passes = std::to_array<Pass>({
    // Fewer checks and an earlier end make every later candidate cheaper.
    {drop_checks},
    {drop_until},
    {drop_random_faults_flag},
    // The starts of a template cost far more than anything else, and are drawn for one duration.
    {script_operations, if_template},
    {bisect_starts, if_template},
    {retry_with_few_starts, if_template},
    {end_at_violation},
    {split_swizzles},
    // Final reads and closed loops adapt to a change of the faults, and a script does not. So these
    // passes remove faults before the workload is scripted. Real servers get only the passes that
    // need few runs.
    {drop_fault_kinds, if_runs_are_expensive},
    {drop_faults, if_runs_are_expensive},
    {end_at_violation, if_runs_are_expensive},
    {drop_operations, if_template},
    {retry_with_fewest_starts, if_template},
    {cut_time_spans, if_random_faults_and_cheap_runs},
    {drop_faults, if_final_reads},
    // Only a script has operations that can be removed.
    {script_healing, if_random_faults},
    {script_operations},
    {drop_other_keys, if_random_faults},
    // On an ideal network, removing a message does not change the random fates of later ones.
    {simplify_network},
});

// These passes remove the bulk of a profile's schedule before the first round. A round scripts
// messages and rounds times, after which the failure survives fewer changes.
constexpr auto bulk_passes = std::to_array<Pass>({
    {cut_time_spans, if_random_faults_and_cheap_runs},
    {drop_faults},
    {arm_crashes_late},
    {drop_operations},
});

// These passes form one round. Rounds repeat until one changes nothing, because any simplification
// may allow another that has failed before.
constexpr auto round_passes = std::to_array<Pass>({
    // Coarse removals come first, because one run can remove many items.
    {drop_fault_kinds},
    {drop_servers},
    {drop_clients},
    {end_at_violation},
    {drop_faults},
    // The next three passes make more operations removable. Scripting may succeed now even if it
    // has failed on the larger schedule.
    {arm_crashes_late},
    {script_healing, if_random_faults},
    {script_operations, if_random_faults},
    {drop_operations},
    // Scripted messages add items, so they only replace the randomness that cannot be removed.
    {simplify_network},
    {script_message_faults},
    {script_latency},
    // The number of pairs is quadratic, so single items are removed first.
    {drop_item_pairs},
    {reset_environment},
    {reset_workload_settings},
    // The passes above may have made scripted messages unnecessary.
    {drop_messages},
    // The rest removes no items. It comes last so that it only tidies the items that remain.
    {reset_algorithm_options},
    {simplify_values},
    {drop_server_choices},
    {drop_staggering},
    {drop_refusals},
    {round_times},
    {round_latency},
});

// These passes run while the faults still have triggers and selectors. A fault such as "crash the
// leader when it is elected" finds its moment under any seed and after any removal, whereas a fault
// at an explicit time misses it.
constexpr auto triggered_fault_passes = std::to_array<Pass>({
    // Each removal is tried with many seeds, so the run is made short first.
    {start_faults_early},
    {end_at_violation},
    {shorten_run},
    {drop_fault_kinds},
    {drop_faults},
    // The remaining faults may fit into a still shorter run.
    {start_faults_early},
    {end_at_violation},
    {shorten_run},
    // This scenario may become the result, so it is tidied too.
    {reset_environment},
    {reset_workload_settings},
    {reset_algorithm_options},
    {round_times},
    {round_latency},
});

// --- Running the tables --------------------------------------------------------------------------

void run_passes(Search& search, std::span<const Pass> passes) try {
  for (const Pass& pass : passes) {
    if (!search.is_over() && pass.applies(search)) pass.run(search);
  }
} catch (const Cancelled&) {
  return;  // A pass was recording a run. The strategy still has to choose among its attempts.
}

void run_rounds(Search& search) {
  std::string previous;
  std::string current = resolved_json(search.scenario());
  while (current != previous && !search.out_of_events() && !search.is_over()) {
    run_passes(search, round_passes);
    previous = std::move(current);
    current = resolved_json(search.scenario());
  }
}

bool is_small(const Search& search) { return search.item_count() <= max_items_of_small_schedule; }

void run_rounds_then_vary_seeds(Search& search) {
  run_rounds(search);
  if (is_small(search)) return;
  search.set_seeds_per_candidate(seeds_for_explicit_faults);
  run_rounds(search);
  search.set_seeds_per_candidate(1);
}

// Shrinks a schedule that a profile has drawn. Returns the same as run_strategy().
bool shrink_random_faults(Search& search) {
  if (!make_faults_explicit(search)) return false;
  run_passes(search, preparing_passes);
  run_passes(search, bulk_passes);
  if (search.item_count() > max_items_of_readable_schedule)
    random_walk(search, max_items_of_readable_schedule);
  run_rounds(search);
  if (random_walk(search, /*target_items=*/0)) run_rounds(search);
  return true;
}

// Returns false if the explicit schedule does not reproduce the failure.
bool shrink_as_explicit_faults(Search& search) {
  if (!make_faults_explicit(search)) return false;
  run_passes(search, preparing_passes);
  run_rounds_then_vary_seeds(search);
  return true;
}

void shrink_as_triggered_faults(Search& search) {
  search.limit_further_events(events_for_triggered_faults);
  drop_checks(search);
  search.set_seeds_per_candidate(seeds_for_triggered_faults);
  run_passes(search, triggered_fault_passes);
  search.set_seeds_per_candidate(1);
  search.lift_event_limit();
}

// Whether any fault waits for a trigger, or may find no target.
bool has_dynamic_faults(const Scenario& scenario) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(),
                     [](const Fault& fault) { return fault.has_trigger() || fault.optional; });
}

// Shrinks a scenario whose faults, if any, include the user's own. If the explicit schedule stays
// large, this starts again from the triggered faults, and keeps the shorter result. Returns the
// same as run_strategy().
bool shrink_user_faults(Search& search) {
  const FailingRun original = search.best();
  search.limit_further_events(events_for_explicit_faults);
  const bool reproduced = shrink_as_explicit_faults(search);
  const bool is_unfinished = search.out_of_events();
  search.lift_event_limit();
  if (!reproduced) return false;
  if (is_small(search) || !has_dynamic_faults(original.scenario)) {
    // There will be no second attempt, so the first one may finish without a limit.
    if (is_unfinished) run_rounds_then_vary_seeds(search);
    return true;
  }

  const FailingRun first_attempt = search.best();
  search.adopt(original);
  shrink_as_triggered_faults(search);
  const FailingRun with_triggers = search.best();
  if (!shrink_as_explicit_faults(search) ||
      size_of(first_attempt.scenario).items() <= search.item_count()) {
    search.adopt(first_attempt);
  }
  // A few triggered faults and a random workload are easier to read than a long explicit schedule,
  // and they replay just as exactly.
  if (!is_small(search) && size_of(with_triggers.scenario).items() < search.item_count()) {
    search.adopt(with_triggers);
  }
  return true;
}

}  // namespace

bool run_strategy(Search& search) {
  const bool reproduced = search.original().has_only_random_faults ? shrink_random_faults(search)
                                                                   : shrink_user_faults(search);
  // This pass adds an operation that a round would remove again, so it comes last.
  if (reproduced) confirm_lost_write(search);
  return reproduced;
}

}  // namespace ballast::shrinking
