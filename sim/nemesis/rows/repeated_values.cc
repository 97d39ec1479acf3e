// The row `repeated_values`. Each value that a workload draws is new, so a store that drops a write
// of a value which it has seen before would pass. Here a short script writes the same few values
// again and again. It is short, because the check must search for the write that a read has seen.
#include <algorithm>

#include "sim/nemesis/families.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

struct RepetitionOdds {
  static constexpr std::int64_t operations = 40;
  static constexpr std::int64_t usual_length_in_timeouts = 5;
  static constexpr UniformRange values{2, 3};
  static constexpr std::uint64_t max_keys = 2;
  static constexpr std::int64_t min_latencies_between_operations = 2;
};

// Only registers are known to take any value twice. An application's own operations, events and
// promises may rely on new values.
bool suits_repeated_values(const Swept& swept) {
  const Scenario& scenario = swept.scenario;
  const std::optional<Linearizable>& check = scenario.check.linearizable;
  if (!swept.baseline.store_group || swept.profile.vary_clients.is_zero() || !check) return false;
  const OperationMix& mix = scenario.workload->operations;
  return (check->model == ModelOption::register_ || check->model == ModelOption::kv) &&
         is_held_to_linearizability(scenario) && stores_of(scenario).front().repeater == nullptr &&
         mix.read > 0 && mix.write > 0 &&
         mix.total() == std::uint64_t{mix.read} + mix.write + mix.cas + mix.delete_ &&
         scenario.check.events.empty() && !scenario.check.liveness && !scenario.has_template() &&
         !scenario.workload->has_fresh_keys() && pins_allow_fresh_keys(scenario) &&
         pinned_against_own_pace(scenario).empty() &&
         first_pinned(scenario, {"workload.script", "workload.sticky", "workload.spread_reads",
                                 "workload.read_after_restart"})
             .empty();
}

std::uint64_t cost_of_repeated_values(const Swept& swept) {
  return swept.events_in(inactivity_timeout_of(swept.scenario) *
                         RepetitionOdds::usual_length_in_timeouts);
}

void draw_repeated_values(Scenario& scenario, const Swept& swept) {
  using Odds = RepetitionOdds;
  Stream random = swarm_stream(scenario.seed, SwarmStream::of_row);
  const Duration timeout = inactivity_timeout_of(scenario);
  const Duration shortest =
      swept.baseline.median_latency * Odds::min_latencies_between_operations + Duration{1};
  const Duration gap = log_uniform_time(random, shortest, std::max(shortest, timeout / 4));
  const OperationMix::Weights mix = scenario.workload->operations.weights();
  const std::uint64_t total = scenario.workload->operations.total();
  const std::uint64_t keys = 1 + random.below(std::min(scenario.workload->keys, Odds::max_keys));
  const UniformRange values{1, Odds::values.draw(random)};
  std::vector<ScriptedOperation> script;
  Time at = swept.baseline.first_answer_at + timeout;
  for (std::int64_t i = 0; i < Odds::operations; ++i, at += gap) {
    std::size_t kind = 0;
    for (std::uint64_t pick = random.below(total); pick >= mix[kind].second;)
      pick -= mix[kind++].second;
    const Command command{mix[kind].first, random.below(keys),
                          static_cast<std::int64_t>(values.draw(random)),
                          static_cast<std::int64_t>(values.draw(random))};
    const auto client = static_cast<std::uint32_t>(1 + random.below(scenario.workload->clients));
    script.push_back(ScriptedOperation::of(at, client, command));
  }
  use_script(*scenario.workload, std::move(script));
  scenario.duration = at - Time{};
  std::vector<Fault> faults = faults_of_families(extra_family(swept.profile, random), swept.profile,
                                                 swept.context(scenario), scenario.seed);
  add_faults(scenario, std::move(faults), random);
  end_faults(scenario, 0);
  scenario.duration += timeout * RunLengthLimits::last_requests_in_timeouts;
}

const RegisterRow repeated_values_row({.name = "repeated_values",
                                       .share = WorkShare::rest,
                                       .suits = suits_repeated_values,
                                       .cost = cost_of_repeated_values,
                                       .draw = draw_repeated_values});

}  // namespace
}  // namespace ballast
