#include "sim/run/watchers.h"

#include <algorithm>

#include "sim/kernel/condition.h"
#include "sim/kernel/world.h"

namespace ballast {
namespace {

std::optional<Time> last_arrival(const Passage& passage) {
  if (passage.arrivals == 0) return std::nullopt;
  return *std::max_element(passage.at.begin(), passage.at.begin() + passage.arrivals);
}

void notify_link(WorldWatcher& watcher, const Occurrence& seen, bool begins, const World& world) {
  watcher.link_fault(seen.node, seen.peer, begins, seen.at);
  for (const auto& [from, to] : world.network().routed_over(seen.node, seen.peer)) {
    watcher.link_fault(from, to, begins, seen.at);
  }
}

// Ignores the occurrences for which a watcher has no function.
void notify(WorldWatcher& watcher, const Occurrence& seen, const World& world) {
  const bool begins = seen.what == OccurrenceKind::paused || seen.what == OccurrenceKind::cut ||
                      seen.what == OccurrenceKind::imposed;
  switch (seen.what) {
    case OccurrenceKind::sent:
      return watcher.sent(seen.node, seen.peer, seen.at, last_arrival(*seen.passage));
    case OccurrenceKind::booted:
      return watcher.booted(seen.node, seen.at);
    case OccurrenceKind::paused:
    case OccurrenceKind::resumed:
      return watcher.paused(seen.node, begins, seen.at);
    case OccurrenceKind::cut:
    case OccurrenceKind::healed:
    case OccurrenceKind::imposed:
    case OccurrenceKind::lifted:
      return seen.peer ? notify_link(watcher, seen, begins, world)
                       : watcher.node_fault(seen.node, begins, seen.at);
    case OccurrenceKind::clock_set:
      watcher.node_fault(seen.node, true, seen.at);
      return watcher.node_fault(seen.node, false, seen.at);
    default:
      return;
  }
}

// Tells the checks how the clock of the occurrence's node runs now.
void notify_clock(Checks& checks, std::size_t group, const Occurrence& seen, const World& world) {
  checks.clock_changed(
      group, seen.node,
      {seen.at, seen.step, world.clock_drift(seen.node), world.clock_stopped(seen.node)});
}

void notify_impairment(Checks& checks, std::size_t group, const Occurrence& seen,
                       const World& world) {
  if (seen.condition != nullptr) return;  // the condition is a link's
  if (seen.what == OccurrenceKind::clock_set || seen.sentence == condition::FrozenClock::name) {
    notify_clock(checks, group, seen, world);
  }
  checks.impaired(group, seen.node, seen.what == OccurrenceKind::imposed, seen.at);
}

}  // namespace

void notify_checks(Checks& checks, std::size_t group, const Occurrence& seen, const World& world) {
  checks.guarded({nullptr, seen.event, seen.cause, seen.at, seen.node, seen.life}, [&] {
    for (WorldWatcher* watcher : checks.watchers()) notify(*watcher, seen, world);
    if ((impairing & mask_of(seen.what)) != 0) {
      notify_impairment(checks, group, seen, world);
    } else if (seen.what == OccurrenceKind::crashed) {
      checks.crashed(group, seen.node, seen.at);
    } else if (seen.what == OccurrenceKind::booted && world.clock_drift(seen.node) != 0) {
      notify_clock(checks, group, seen, world);
    }
  });
}

}  // namespace ballast
