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

bool always(const Search&) { return true; }
bool if_random_faults(const Search& search) { return search.original().has_only_random_faults; }
// Random edits need hundreds of runs.
bool if_runs_are_expensive(const Search& search) {
  return search.best().work > search.share_of_budget({1, 300});
}
bool if_runs_are_cheap(const Search& search) { return !if_runs_are_expensive(search); }
bool if_complete_so_far(const Search& search) { return search.end() == ShrinkEnd::complete; }
bool if_template(const Search& search) { return search.scenario().has_template(); }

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
    // The starts of a template cost far more than anything else, and are drawn for one duration.
    {script_operations, if_template},
    {bisect_starts, if_template},
    {retry_with_few_starts, if_template},
    {end_at_violation},
    {split_swizzles},
    // These passes need few runs, which is all that slow programs can afford.
    {drop_fault_kinds, if_runs_are_expensive},
    {end_at_violation},
    {keep_named_operations},
    {drop_faults, if_runs_are_expensive},
    {drop_operations, if_template},
    {retry_with_fewest_starts, if_template},
    {script_healing, if_random_faults},
    // The edits keep three servers, and then tailor the faults to all of them.
    {drop_servers, if_runs_are_cheap},
    // This pass may take most of the budget.
    {search_again},
    // Without that flag, a later `ballast shrink` would take the faults for the user's own.
    {drop_random_faults_flag, if_complete_so_far},
});

// These passes form one round. Rounds repeat until one changes nothing, because any simplification
// may allow another that has failed before. None of them adds a fault or a request.
constexpr auto round_passes = std::to_array<Pass>({
    // Coarse removals come first, because one run can remove many items.
    {drop_fault_kinds},
    {drop_servers},
    {drop_clients},
    {end_at_violation},
    {drop_faults},
    // The next two passes make more operations removable. Scripting may succeed now even if it
    // has failed on the larger schedule.
    {arm_crashes_late},
    {script_operations},
    {drop_operations},
    // Scripted messages only replace the randomness that cannot be removed.
    {simplify_network},
    {script_message_faults},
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

// --- Running the tables --------------------------------------------------------------------------

void run_passes(Search& search, std::span<const Pass> passes) try {
  for (const Pass& pass : passes) {
    if (!search.is_over() && pass.applies(search)) pass.run(search);
  }
} catch (const Cancelled&) {
  return;  // A pass was recording a run.
}

void run_rounds(Search& search) {
  std::string previous;
  std::string current = resolved_json(search.scenario());
  while (current != previous && !search.is_over()) {
    run_passes(search, round_passes);
    previous = std::move(current);
    current = resolved_json(search.scenario());
  }
}

}  // namespace

bool run_strategy(Search& search) {
  if (!search.scenario().all_have(Ability::quick_runs) && build_small_run(search)) return true;
  if (!make_faults_explicit(search)) return false;
  run_passes(search, preparing_passes);
  run_rounds(search);
  return true;
}

}  // namespace ballast::shrinking
