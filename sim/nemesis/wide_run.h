// The parts of the runs that keep the scenario's nodes and the pace of its clients.
#pragma once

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

using DrawFaults = std::vector<Fault> (*)(const Profile&, const NemesisContext&,
                                          std::uint64_t seed);

// Varies the scenario, perhaps shortens it, and spreads the drawn faults over its duration.
void draw_spread_run(Scenario& scenario, const Swept& swept, DrawFaults draw_faults);
std::uint64_t cost_of_spread_run(const Swept& swept);

}  // namespace ballast
