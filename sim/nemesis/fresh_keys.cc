#include "sim/nemesis/fresh_keys.h"

#include <algorithm>

#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"

namespace ballast {
namespace {

// A real server refuses connections while it starts, and its clients do not retry.
Duration restart_time(const Scenario& scenario) {
  return !scenario.all_have(Ability::instant_start) ? inactivity_timeout_of(scenario)
                                                    : Fault::min_firing_gap;
}

// A follower sends its readers to the leader, so its own data shows only once it leads. The data on
// its disk shows only after a restart.
void add_faults_for_final_reads(Scenario& scenario, const Profile& profile, std::size_t store,
                                Stream& random) {
  const FinalReads& reads = *scenario.workload->final_reads;
  const std::vector<NodeId> nodes = scenario.node_groups()[store].nodes;
  const auto add = [&](Family family, Time at, FaultAction action) {
    if (!profile.has(family) || at > Time{} + scenario.duration) return;
    Fault& fault = scenario.faults.emplace_back();
    fault.at = at;
    fault.optional = true;
    if (has_duration(action)) fault.lasts = Fault::min_firing_gap;
    fault.action = std::move(action);
  };
  if (nodes.size() == 1 || WriteOnceOdds::restarts_all.happens(random.next())) {
    add(Family::crash, reads.at.value() - restart_time(scenario),
        Crash{.nodes = Selector::of(nodes),
              .keep_memory = scenario.groups[store].algorithm->forgets});
  }
  for (std::size_t i = 0;
       i < nodes.size() && nodes.size() > 1 && scenario.all_have(Ability::named_timers); ++i)
    add(Family::leadership, reads.turn(i), FireTimer{Selector::of({nodes[i]})});
}

// Custom operations keep their share, and the scenario's own keys.
OperationMix mix_for_fresh_keys(const OperationMix& given, bool writes_once) {
  constexpr std::uint32_t parts = 1 + WriteOnceOdds::writes_per_read;
  OperationMix mix{.read = 1, .custom = given.custom};
  if (!given.custom.empty()) {
    mix.read = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
        given.built_in_total() / parts, 1, OperationMix::max_weight / parts));
  }
  (writes_once ? mix.write : mix.append) = mix.read * WriteOnceOdds::writes_per_read;
  return mix;
}

}  // namespace

bool pins_allow_fresh_keys(const Scenario& scenario) {
  return first_pinned(scenario, {"duration", "workload.operations", "workload.write_once",
                                 "workload.keys", "workload.popularity", "workload.read_back",
                                 "workload.final_reads", "check.linearizable"})
      .empty();
}

void write_keys_once(Scenario& scenario, const Swept& swept, Duration read_time_per_server,
                     Stream& random) {
  const Baseline& baseline = swept.baseline;
  const NodeGroup& store = scenario.groups[*baseline.store_group];
  Workload& workload = *scenario.workload;
  const NodeGroup& target = scenario.workload_target();
  const bool has_lists = store.support(Operation::append).served &&
                         target.support(Operation::append).served &&
                         !scenario.check.linearizable->as_promised;
  if (workload.operations.append == 0) {
    workload.write_once = !has_lists || WriteOnceOdds::ignores_lists.happens(random.next());
    workload.operations = mix_for_fresh_keys(workload.operations, workload.write_once);
    if (!workload.write_once) scenario.check.linearizable->model = ModelOption::list;
  }
  workload.read_back = false;
  const Duration recovery = scale_time(read_time_per_server, WriteOnceOdds::recovery_share_of_turn);
  workload.final_reads = {Time{} + scenario.duration + recovery + restart_time(scenario),
                          read_time_per_server};
  end_faults(scenario, 0);
  scenario.duration = workload.final_reads->turn(target.count) - Time{};
  add_faults_for_final_reads(scenario, swept.profile, *baseline.store_group, random);
}

}  // namespace ballast
