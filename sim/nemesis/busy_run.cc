#include "sim/nemesis/busy_run.h"

#include <algorithm>

#include "sim/base/sort.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/scenario/offered_load.h"

namespace ballast {
namespace {

// A trip is the usual time of one exchange between the nodes; see NemesisContext::trip_time.
struct BusyRunOdds {
  // Most runs shrink the store to Baseline::min_store_nodes, where fewer faults must coincide.
  static constexpr Ratio keeps_node_count{1, 3};
  // Some code needs time to start, so some runs wait until the baseline had its first answer.
  static constexpr Ratio waits_for_first_answer{1, 4};
  // Clients in an open loop send at this rate.
  static constexpr UniformRange requests_per_trip{1, 2};
  // Clients in a closed loop hardly think, and retry after one to two usual latencies.
  static constexpr UniformRange sessions{2, 5};
  static constexpr Ratio think_time_in_trips{1, 8};
  static constexpr std::int64_t max_latencies_before_retry = 2;
  // The run goes on after the last election, so that clients see the last leader's data.
  static constexpr std::int64_t trips_after_last_election = 12;
  // A longer run writes more keys. So a server's turn in the final reads takes this fraction of the
  // run, divided by the number of clients, plus some trips for its election.
  static constexpr Ratio turn_share_of_run{1, 2};
  static constexpr std::int64_t extra_trips_per_turn = 10;
};

// Requests must reach leaders that last for only one round, so the clients retry quickly in a
// closed loop. If the scenario fixes their retries, one lost request would block a session for the
// whole run. Such clients get an open loop.
void speed_up_clients(Scenario& scenario, Time start, Duration trip_time, Duration latency,
                      Stream& random) {
  Workload& workload = *scenario.workload;
  workload.start = start - Time{};
  if (!asks_until_answered(workload) || workload.retry_after != Workload{}.retry_after) {
    workload.arrivals = Poisson{Rate{BusyRunOdds::requests_per_trip.draw(random), trip_time}};
    return;
  }
  const Duration usual_latency = std::max(trip_time, latency);
  const Duration retry_delay = log_uniform_time(
      random, usual_latency, usual_latency * BusyRunOdds::max_latencies_before_retry);
  workload.retry_after = std::min(*workload.retry_after, retry_delay);
  const Duration think = scale_time(trip_time, BusyRunOdds::think_time_in_trips);
  const auto sessions = static_cast<std::uint32_t>(BusyRunOdds::sessions.draw(random));
  workload.arrivals = Closed{.think = Distribution::constant(think), .total = sessions};
}

}  // namespace

bool suits_busy_run(const Swept& swept) {
  const Scenario& scenario = swept.scenario;
  const std::optional<std::size_t> store = swept.baseline.store_group;
  return store && !scenario.groups[*store].is_spared && !swept.baseline.ignores_forced_elections &&
         !scenario.check.liveness && scenario.all_have(Ability::instant_start) &&
         pinned_against_own_pace(scenario).empty();
}

void draw_busy_run(Scenario& scenario, const Swept& swept, DrawnFaults (*draw)(const BusySlot&)) {
  const Profile& profile = swept.profile;
  const Baseline& baseline = swept.baseline;
  Stream random = swarm_stream(scenario.seed, SwarmStream::of_row);
  NodeGroup& store = scenario.groups[*baseline.store_group];
  if (!BusyRunOdds::keeps_node_count.happens(random.next()))
    set_unless_pinned(scenario, "nodes." + store.name + ".count", store.count,
                      baseline.min_store_nodes);
  if (!profile.vary_options.is_zero()) vary_options(scenario, random);
  // A forced election makes one group ready at once, but not a system of several.
  const Time start =
      BusyRunOdds::waits_for_first_answer.happens(random.next()) || has_connected_groups(scenario)
          ? baseline.first_answer_at
          : Time{} + scenario.workload->earliest_start();
  const NemesisContext context = context_of(scenario, store, baseline);
  const Duration trip_time = context.trip_time;
  speed_up_clients(scenario, start, trip_time, baseline.median_latency, random);
  DrawnFaults drawn = draw({profile, context, scenario.seed,
                            scenario.node_groups()[*baseline.store_group].nodes, start});
  sort_by(drawn.faults, [](const Fault& fault) { return fault.at.ns; });
  scenario.duration = drawn.end - Time{};
  add_faults(scenario, std::move(drawn.faults), random);
  end_faults(scenario, 0);
  scenario.duration += trip_time * BusyRunOdds::trips_after_last_election;
  if (baseline.supports_fresh_keys && pins_allow_fresh_keys(scenario) &&
      profile.write_once_share.happens(random.next())) {
    const Duration read_time_per_server =
        scale_time(scenario.duration, BusyRunOdds::turn_share_of_run) / scenario.client_count() +
        trip_time * BusyRunOdds::extra_trips_per_turn;
    write_keys_once(scenario, swept, read_time_per_server, random);
  }
}

}  // namespace ballast
