#include "sim/run/readiness.h"

#include <algorithm>
#include <map>

#include "sim/run/round_trip.h"
#include "sim/run/simulation.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/tiers.h"

namespace ballast {
namespace {

// These limits end the trial of a group whose votes always split.
constexpr std::int64_t max_timeouts_to_elect = 10;
constexpr std::uint64_t max_events_per_node = 2'000;

// Maps each group of the service that may elect a leader to its timeout. A program shows only in
// the run whether it does, by standing for election within its timeout.
std::map<std::size_t, Duration> electing_groups(const Scenario& scenario) {
  std::map<std::size_t, Duration> timeouts;
  const std::vector<bool> is_of_service = groups_connected_to(
      static_cast<std::size_t>(&scenario.workload_target() - scenario.groups.data()),
      scenario.groups);
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const NodeGroup& group = scenario.groups[g];
    if (is_of_service[g] && (group.states_leader() || (group.program && group.count > 1)))
      timeouts[g] = std::min(group.traits().inactivity_timeout, inactivity_timeout_of(scenario));
  }
  return timeouts;
}

// Returns the time of the last among the first elections of these groups.
Time last_first_election(const Scenario& scenario, std::map<std::size_t, Duration> awaited) {
  Simulation trial(scenario, RunDemands().for_measuring(), {});
  trial.boot();
  const LeaderTimeline& leaders = trial.observer.leaders();
  const std::uint64_t max_events = max_events_per_node * scenario.server_count();
  Time last;
  for (std::size_t seen = 0; trial.observer.violations().empty();) {
    for (; seen < leaders.tenures().size(); ++seen) {
      const Tenure& tenure = leaders.tenures()[seen];
      const auto has_this_leader = [&](const auto& each) {
        return each.first == tenure.group ||
               scenario.groups[each.first].has_member(scenario.groups[tenure.group]);
      };
      if (std::erase_if(awaited, has_this_leader) > 0) last = tenure.from;
    }
    Duration patience;
    for (const auto& [group, timeout] : awaited)
      patience =
          std::max(patience, timeout * (leaders.states_leader(group) ? max_timeouts_to_elect : 1));
    if (awaited.empty() || trial.world.counters().events > max_events ||
        trial.step(Time{} + patience) == Simulation::Step::idle)
      break;
  }
  return last;
}

}  // namespace

Duration start_of_workload(const Scenario& scenario) {
  if (!scenario.workload) return {};
  const Workload& workload = *scenario.workload;
  if (workload.start || workload.script || scenario.dialect() != nullptr ||
      !scenario.all_have(Ability::instant_start))
    return workload.earliest_start();
  const std::map<std::size_t, Duration> groups = electing_groups(scenario);
  if (groups.empty()) return {};
  Scenario idle = scenario;
  idle.faults.clear();
  idle.asked_metrics.clear();
  idle.workload->start = inactivity_timeout_of(scenario) * (max_timeouts_to_elect + 1);
  idle.workload->final_reads.reset();
  const std::unique_ptr<ProgramLog> discarded = programs().listen(idle);
  const Time elected = last_first_election(idle, groups);
  const Duration ready = elected - Time{} + round_trip(scenario) * 2;
  const Duration end = std::min(scenario.duration, workload.stop.value_or(Duration::max()));
  return elected > Time{} && ready < end ? ready : Duration{};
}

}  // namespace ballast
