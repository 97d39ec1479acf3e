// Declares the passes of the shrinker. A pass proposes simpler candidates to the search, and leaves
// the best scenario as it is if none of them shows the failure.
//
// To add a pass, define it in the file for what it simplifies, and list it in a table of
// strategy.cc. Its candidates must not allow more misbehaviour than the user's scenario (shrink.h).
// It must not undo the work of another pass either, or the rounds would never end.
#pragma once

#include <cstdint>

#include "sim/sweep/shrink/search.h"

namespace ballast::shrinking {

// --- small_run.cc --------------------------------------------------------------------------------

// Builds a small run around the violation's subjects, for nodes so slow that cutting down the large
// one would take minutes. Returns whether such a run shows the failure.
bool build_small_run(Search& search);

// --- schedule.cc ---------------------------------------------------------------------------------

// Returns the best scenario with explicit faults, as a shrunk run has them.
Scenario with_explicit_faults(const Search& search);
// Replaces triggers and selectors with the times and nodes at which the faults fired. Returns
// whether the failure survives that.
bool make_faults_explicit(Search& search);
// Removes two items at once, which may succeed although neither can be removed alone.
void drop_item_pairs(Search& search);

// --- faults.cc -----------------------------------------------------------------------------------

// Removes all faults of a kind at once, such as all crashes.
void drop_fault_kinds(Search& search);
void drop_faults(Search& search);
// A swizzle clogs several nodes or links, each for its own span of time. This gives each clog a
// fault of its own, which can then be removed alone.
void split_swizzles(Search& search);
// A crash at the 16th write keeps 15 other writes in the schedule. This arms it just before it
// fires, so that it needs none of them.
void arm_crashes_late(Search& search);
// Makes all nodes of a crash fail at the same instant.
void drop_staggering(Search& search);
// Makes the crashes that are marked `optional` silent: their machines no longer refuse connections.
// Random faults have that mark.
void drop_refusals(Search& search);

// --- nodes.cc ------------------------------------------------------------------------------------

void drop_servers(Search& search);
// Removes the whole workload if possible, and single clients otherwise.
void drop_clients(Search& search);

// --- workload.cc ---------------------------------------------------------------------------------

// Replaces a random workload with the list of the operations that it began.
void script_operations(Search& search);
// An overwrite hides the loss of an earlier write, so that most runs with the bug look correct.
// This looks for the failure under a workload that hides nothing: writes to distinct keys, all read
// at the end. Each `attempt`, counted from 0, draws other workloads.
void try_revealing_workload(Search& search, std::uint64_t attempt);
// Tries a script of only those requests that the violation names.
void keep_named_operations(Search& search);
// A wrong answer may come only after the liveness check has healed a core of the cluster, which no
// schedule shows. This ends the faults and isolates the other nodes explicitly.
void script_healing(Search& search);
// Removes the operations on keys that the violation does not mention, or else only those that read.
// Delta debugging would need many runs to find that out.
void drop_other_keys(Search& search);
void drop_operations(Search& search);
// These three are for a template, in starts.cc. The first finds the shortest beginning of the
// script after which the final command still fails, which leaves the earlier events as they were.
// The others look for the failure again: with at most three starts, and with ever fewer.
void bisect_starts(Search& search);
void retry_with_few_starts(Search& search);
void retry_with_fewest_starts(Search& search);
// Leaves the choice of the server to the client wherever the failure allows it.
void drop_server_choices(Search& search);
// Tries key 0, consecutive keys and values, and zero work in all operations.
void simplify_values(Search& search);

// --- network.cc ----------------------------------------------------------------------------------

// Tries an ideal network, one setting at a time.
void simplify_network(Search& search);
// Replaces random loss, duplication and faults that delay messages with the scripted messages
// that the failure needs, unless those are more.
void script_message_faults(Search& search);
void drop_messages(Search& search);
// Rounds a constant latency to the coarsest unit that keeps the failure.
void round_latency(Search& search);

// --- settings.cc ---------------------------------------------------------------------------------

// Removes expensive checks other than the violated one, so that candidates run faster.
void drop_checks(Search& search);
// A scenario file with clients but without the default history check has to say so. Putting that
// check back from the `original` scenario keeps the file short.
void restore_default_checks(Search& search, const Scenario& original);
// These two clear Scenario::until and Scenario::has_random_faults, which saves a line each.
void drop_until(Search& search);
void drop_random_faults_flag(Search& search);
// Tries the defaults for the hardware, the order of ties, the network and the budget.
void reset_environment(Search& search);
// Tries the defaults for the statistics and the keys, and the user's values for the timeouts.
void reset_workload_settings(Search& search);
// Tries the user's value for each option of an algorithm that a profile has varied.
void reset_algorithm_options(Search& search);

// --- times.cc ------------------------------------------------------------------------------------

// Ends the run just after the violation. If the violation is only detected at the end, this tries
// shorter durations instead.
void end_at_violation(Search& search);
// Rounds all times together, then each alone, to the coarsest unit that keeps the failure.
void round_times(Search& search);

// --- search_again.cc -----------------------------------------------------------------------------

// Looks for the failure in ever smaller runs, by random edits.
void search_again(Search& search);

}  // namespace ballast::shrinking
