// The parts of the runs that keep the scenario's nodes and the pace of its clients.
#pragma once

#include <functional>
#include <vector>

#include "sim/nemesis/table.h"

namespace ballast {

// Says which runs write each key once; see fresh_keys.h.
struct FreshKeyOdds {
  Ratio share;
  // The final reads visit every key. A run qualifies only if each server needs at most so many
  // timeouts for them.
  std::uint64_t max_timeouts = 1;
};

// Adds the faults, and decides how the run ends.
void finish_wide_run(Scenario& scenario, const Swept& swept, std::vector<Fault> faults,
                     FreshKeyOdds fresh_keys);

// Varies the scenario, perhaps shortens it, and spreads the drawn faults over its duration.
void draw_spread_run(Scenario& scenario, const Swept& swept,
                     const std::function<std::vector<Fault>(const NemesisContext&)>& draw_faults);
std::uint64_t cost_of_spread_run(const Swept& swept);

}  // namespace ballast
