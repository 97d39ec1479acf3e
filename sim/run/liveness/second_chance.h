// Tries an operation again that random faults have starved, in a run without the check `liveness`.
#pragma once

#include <memory>

#include "sim/run/run_check.h"

namespace ballast {

// Whether the clients have asked for some kind of operation that has never succeeded.
bool has_starved_operation(const RunView& run);

// Returns a phase that heals everything and waits for such operations, or null if the run needs
// none. The phase accuses nobody.
std::unique_ptr<RunCheck> make_second_chance(const RunView& run);

}  // namespace ballast
