// The row `random_times`: a few families of faults, each at its own random times. It needs nothing
// of the scenario.
#include "sim/nemesis/families.h"
#include "sim/nemesis/wide_run.h"

namespace ballast {
namespace {

void draw_at_random_times(Scenario& scenario, const Swept& swept) {
  draw_spread_run(scenario, swept,
                  [](const Profile& profile, const NemesisContext& context, std::uint64_t seed) {
                    return faults_of_families(enabled_families(profile, seed), profile, context,
                                              seed);
                  });
}

const RegisterRow random_times_row({.name = "random_times",
                                    .share = WorkShare::rest,
                                    .weight = 4,
                                    .cost = cost_of_spread_run,
                                    .draw = draw_at_random_times});

}  // namespace
}  // namespace ballast
