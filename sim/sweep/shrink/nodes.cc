// Holds the passes that remove servers and clients.
#include <vector>

#include "sim/scenario/programs.h"
#include "sim/sweep/shrink/passes.h"
#include "sim/sweep/shrink/subset.h"

namespace ballast::shrinking {

// Tries the last server first, because removing it leaves the others' random draws unchanged.
void drop_servers(Search& search) {
  for (bool dropped = true; dropped;) {
    const Scenario base = search.scenario();
    const std::uint32_t servers = base.server_count();
    const auto without_server = [&](std::size_t i) {
      std::vector<bool> kept(servers + base.client_count(), true);
      kept[servers - 1 - i] = false;
      return with_only_nodes(base, kept);
    };
    // A replay refuses servers that never become ready, as too few of them may.
    const auto starts = [](const FailingRun& found) {
      return programs().why_servers_do_not_start(found.scenario).empty();
    };
    dropped = search.try_each(servers, without_server, {.accepts = starts}).has_value();
  }
}

void drop_clients(Search& search) {
  const auto drop_all = [](Scenario& candidate) {
    candidate.workload.reset();
    candidate.statistics.reset();  // Statistics are invalid without a workload.
  };
  if (search.scenario().client_count() == 0 || search.try_change(drop_all)) return;
  const Scenario base = search.scenario();
  const std::uint32_t servers = base.server_count();
  search.minimize(base.client_count(), [&](const std::vector<bool>& kept_clients) {
    std::vector<bool> kept_nodes(servers, true);
    kept_nodes.insert(kept_nodes.end(), kept_clients.begin(), kept_clients.end());
    return with_only_nodes(base, kept_nodes);
  });
}

}  // namespace ballast::shrinking
