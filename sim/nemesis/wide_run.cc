#include "sim/nemesis/wide_run.h"

#include <algorithm>
#include <bit>

#include "sim/base/mean.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"

namespace ballast {
namespace {

// Returns the drawn faults, shifted for servers that start slowly; see StartupOdds.
std::vector<Fault> faults_after_start(const Scenario& scenario, const Swept& swept,
                                      DrawFaults draw_faults) {
  NemesisContext context = swept.context(scenario);
  if (scenario.all_have(Ability::instant_start) || !scenario.workload ||
      scenario.workload->earliest_start() >= context.duration)
    return draw_faults(swept.profile, context, scenario.seed);
  Stream random = swarm_stream(scenario.seed, SwarmStream::startup);
  const bool is_early =
      StartupOdds::early_faults.happens(random.next()) && !scenario.has_template();
  const Duration fault_offset = is_early ? Duration{} : scenario.workload->earliest_start();
  context.duration -= fault_offset;
  std::vector<Fault> faults = draw_faults(swept.profile, context, scenario.seed);
  for (Fault& fault : faults) fault.at += fault_offset;
  if (is_early && swept.profile.has(Family::crash)) {
    const Duration mean_flush_time = mean_of(scenario.disk_of(scenario.groups.front()).flush);
    const std::uint64_t window_ns =
        static_cast<std::uint64_t>(mean_flush_time.ns) * StartupOdds::crash_window_syncs +
        StartupOdds::crash_window_margin.ns;
    Fault& crash = faults.emplace_back();
    crash.at = std::min(Time{static_cast<std::int64_t>(random.below(window_ns))},
                        Time{} + context.duration);
    crash.action = Crash{
        Selector::of({NodeId{static_cast<std::uint32_t>(1 + random.below(context.servers))}})};
    crash.lasts = scale_time(context.inactivity_timeout, StartupOdds::downtime_in_timeouts);
    crash.optional = true;
  }
  return faults;
}

}  // namespace

void finish_wide_run(Scenario& scenario, const Swept& swept, std::vector<Fault> faults,
                     FreshKeyOdds fresh_keys) {
  const Baseline& baseline = swept.baseline;
  Stream random = swarm_stream(scenario.seed, SwarmStream::delivery);
  if (swept.profile.asynchronous_share.happens(random.next())) add_heavy_tailed_delays(scenario);
  if (swept.profile.network.happens(random.next()) && swept.profile.has(Family::slow) &&
      !baseline.record_kinds.empty())
    add_slow_disks(scenario);
  add_faults(scenario, std::move(faults), random);
  const Ratio kept_share{static_cast<std::uint64_t>(scenario.duration.ns),
                         static_cast<std::uint64_t>(swept.scenario.duration.ns)};
  const std::uint64_t timeouts_to_read =
      1 + kept_share.of(baseline.requests) / WriteOnceOdds::requests_per_timeout;
  if (baseline.supports_fresh_keys && pins_allow_fresh_keys(scenario) &&
      timeouts_to_read <= fresh_keys.max_timeouts && fresh_keys.share.happens(random.next())) {
    write_keys_once(scenario, swept,
                    inactivity_timeout_of(scenario) * static_cast<std::int64_t>(timeouts_to_read),
                    random);
  } else if (baseline.events > 0 &&
             first_pinned(scenario, {"duration", "budget.duration_events"}).empty() &&
             swept.profile.event_cap_share.happens(random.next())) {
    const std::uint64_t usual_events = std::max(baseline.events, kept_share.of(baseline.events));
    const std::uint64_t cap =
        RunLengthLimits::event_cap_factor * usual_events + RunLengthLimits::event_cap_allowance;
    scenario.budget.duration_events = scenario.budget.duration_events.value_or(cap);
  }
}

void draw_spread_run(Scenario& scenario, const Swept& swept, DrawFaults draw_faults) {
  vary_settings(scenario, swept.profile);
  Stream random = swarm_stream(scenario.seed, SwarmStream::length);
  if (swept.profile.short_run_share.happens(random.next()) && may_be_shortened(scenario))
    shorten_run(scenario, random);
  finish_wide_run(scenario, swept, faults_after_start(scenario, swept, draw_faults),
                  {swept.profile.write_once_share});
}

// Each octave of lengths is equally likely for a shortened run, and their sum is twice the longest.
std::uint64_t cost_of_spread_run(const Swept& swept) {
  const Duration full = swept.scenario.duration;
  const auto timeouts =
      static_cast<std::uint64_t>(full.ns / (inactivity_timeout_of(swept.scenario).ns + 1));
  const Duration saved = full - full / std::max<std::int64_t>(std::bit_width(timeouts) / 2, 1);
  return swept.events_in(full - scale_time(saved, swept.profile.short_run_share));
}

}  // namespace ballast
