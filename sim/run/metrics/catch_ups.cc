#include "sim/run/metrics/catch_ups.h"

#include "sim/kernel/world.h"
#include "sim/run/round_trip.h"

namespace ballast {

CatchUps::CatchUps(const Scenario& scenario, const std::vector<Voters>& voters)
    : scenario_(scenario) {
  const Duration usual_lag = round_trip(scenario);
  for (const Voters& each : voters) {
    group_of_.insert(group_of_.end(), each.members().size(), trackers_.size());
    trackers_.emplace_back(each.members(), usual_lag);
  }
}

void CatchUps::see(const Occurrence& seen, const World& world) {
  CatchUpTracker& tracker = trackers_[group_of_[seen.node.value]];
  const bool has_booted = seen.what == OccurrenceKind::booted;
  const Process& process = world.process(seen.node);
  if (has_booted && (!process.remembers() || process.journal_size() == 0))
    tracker.forget_log(seen.node);
  tracker.set_running(seen.node, has_booted, seen.at);
}

FactSet CatchUps::wanted_facts() const {
  static const FactSet wanted = CatchUpTracker::interests() |= facts<Decided>();
  return wanted;
}

void CatchUps::hear(const StatedFact& heard) {
  CatchUpTracker& tracker = trackers_[group_of_[heard.node.value]];
  if (tracker.wants_decisions() || !heard.fact->is<Decided>())
    tracker.hear(heard.node, *heard.fact, heard.at);
}

void CatchUps::ignore_after(Time end) {
  for (CatchUpTracker& each : trackers_) each.ignore_after(end);
}

// No node lacks anything of an empty log. But a program that shows no entry may only be silent.
bool CatchUps::has_caught_up(NodeId node, Time now) const {
  const std::size_t group = group_of_[node.value];
  if (!trackers_[group].is_empty()) return trackers_[group].has_caught_up(node, now);
  return group < scenario_.groups.size() && scenario_.groups[group].traits().replicates_log;
}

std::uint64_t CatchUps::bytes_held() const {
  std::uint64_t bytes = 0;
  for (const CatchUpTracker& each : trackers_) bytes += each.bytes_held();
  return bytes;
}

}  // namespace ballast
