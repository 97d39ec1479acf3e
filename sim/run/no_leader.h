// Explains from the election timeouts why a group has no leader.
#pragma once

#include <optional>
#include <string>

#include "sim/run/run_view.h"

namespace ballast {

// Returns a reason why every election may split the vote, if there is one: "all five election
// timeouts are 300 ms".
std::optional<Note> split_votes(const Scenario& scenario);
// Returns the message of split_votes(), but only if a short trial run elects no leader either. An
// algorithm or a fault may break ties in other ways.
std::string votes_will_split(const Scenario& scenario);

// Why no leader was elected in a run without any: "no leader: the run ended at 0.100 s, before the
// first election timeout of 150 ms". Empty for algorithms that elect none.
std::optional<Note> why_no_leader(const RunView& run);

}  // namespace ballast
