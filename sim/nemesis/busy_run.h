// A busy run is short. It has few nodes, clients that hardly wait, and faults that follow each
// other as fast as messages travel. It fires timers, because no timeout could expire in that time.
#pragma once

#include <vector>

#include "sim/nemesis/fault_draws.h"
#include "sim/nemesis/table.h"

namespace ballast {

// Says where and when the faults strike. The context describes these nodes as its first group.
struct BusySlot {
  const Profile& profile;
  const NemesisContext& context;
  std::uint64_t seed = 0;
  std::vector<NodeId> nodes;
  Time start;
};

bool suits_busy_run(const Swept& swept);
// This is about the mean for Ballast's logs and the nodes of tests/bench/nodes.
inline std::uint64_t cost_of_busy_run(const Swept&) { return 3000; }
// The wait for a stuck system would cost a thousand such runs, so their rows check no liveness.
void draw_busy_run(Scenario& scenario, const Swept& swept, DrawnFaults (*draw)(const BusySlot&));

}  // namespace ballast
