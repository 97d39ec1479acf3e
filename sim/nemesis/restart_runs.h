// A run of restarts is the style for nodes that keep files. Most bugs of real servers lie in their
// recovery from those files, and show only in a store that has some history: overwritten and
// deleted keys, several segments, a compaction. The other styles have many faults, but end after a
// few dozen writes, and a healthy peer repairs a node before its files decide anything.
//
// So here busy clients work on a healthy network, and on a single node if possible. Again and again
// the node is killed, stopped or loses power, and starts again at once. The clients then read
// everything. The run lasts as long as its requests and recoveries take, whatever the timeouts are.
#pragma once

#include "sim/nemesis/baseline_runs.h"
#include "sim/nemesis/nemesis.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Whether some group keeps files, and the profile lets it crash.
bool allows_restart_runs(const Profile& profile, const Baseline& baseline);

// Turns the scenario into the run of its seed. With `may_set_pace`, this chooses the duration and
// the clients' pace; otherwise it fits the restarts into the scenario's own. It may make a short
// trial run. REQUIRES allows_restart_runs().
void draw_restart_run(Scenario& scenario, const Profile& profile, const Baseline& baseline,
                      const RestartBaseline& restarts, bool may_set_pace);

}  // namespace ballast
