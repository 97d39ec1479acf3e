// An overwrite hides the loss of an earlier write. So the clients of some runs write each key once,
// or append to lists, and in the end read everything from every server.
#pragma once

#include "sim/nemesis/table.h"

namespace ballast {

// Whether a workload that writes each key once, and reads all keys at the end, would leave the
// pinned values as they are, and in effect.
bool pins_allow_fresh_keys(const Scenario& scenario);

// The final reads lengthen the run by `read_time_per_server` for each server. REQUIRES
// Baseline::supports_fresh_keys.
void write_keys_once(Scenario& scenario, const Swept& swept, Duration read_time_per_server,
                     Stream& random);

}  // namespace ballast
