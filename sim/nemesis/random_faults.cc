#include "sim/nemesis/random_faults.h"

#include <algorithm>
#include <utility>

#include "sim/nemesis/episode.h"
#include "sim/nemesis/fresh_keys.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/schedule.h"
#include "sim/nemesis/spared.h"
#include "sim/nemesis/variations.h"
#include "sim/run/round_trip.h"
#include "sim/scenario/notes.h"

namespace ballast {
namespace {

// Ends the faults, and lets the run go on for so many timeouts. This stands in for the healing of
// the liveness check, where that cannot run. If the duration is pinned, the time is a part of it,
// but leaves at least half to the faults.
void add_quiet_period(Scenario& scenario, std::size_t first_random_fault, std::int64_t timeouts) {
  Duration quiet_period = std::min(inactivity_timeout_of(scenario), max_estimated_wait) * timeouts;
  if (scenario.is_pinned("duration")) {
    quiet_period = std::min(quiet_period, scenario.duration / 2);
    scenario.duration -= quiet_period;
    const auto is_late = [&](const Fault& fault) { return fault.at > Time{} + scenario.duration; };
    const auto drawn = scenario.faults.begin() + static_cast<std::ptrdiff_t>(first_random_fault);
    scenario.faults.erase(std::remove_if(drawn, scenario.faults.end(), is_late),
                          scenario.faults.end());
  }
  end_faults(scenario, first_random_fault);
  scenario.duration += quiet_period;
}

Scenario draw_run(const NemesisRow& row, const Swept& swept, std::uint64_t seed) {
  Scenario scenario = swept.scenario;
  scenario.seed = seed;
  scenario.has_random_faults = true;
  scenario.kept_disks = swept.baseline.kept_disks;
  start_clients_at_once(scenario);
  scenario.has_fixed_keys |=
      scenario.check.linearizable &&
      (swept.profile.write_once_share.is_zero() || !pins_allow_fresh_keys(scenario) ||
       !swept.baseline.why_no_fresh_keys.empty());
  const std::size_t own_faults = scenario.faults.size();
  row.draw(scenario, swept);
  // One fault during a template's setup would delay all others; see FaultInjector::resume().
  for (std::size_t i = own_faults; i < scenario.faults.size() && scenario.has_template(); ++i) {
    Fault& fault = scenario.faults[i];
    if (!fault.after)
      fault.at = std::max(
          fault.at, Time{} + std::min(scenario.workload->earliest_start(), scenario.duration));
  }
  spare_groups(scenario, own_faults, swarm_stream(seed, SwarmStream::spared));
  return scenario;
}

}  // namespace

bool adds_liveness(const Profile& profile, const Scenario& scenario) {
  // A pinned list of checks does not count, because all of its checks still run.
  const bool pins_liveness = std::ranges::any_of(
      scenario.pinned_paths,
      [](const std::string& path) { return path.starts_with("check.liveness"); });
  return scenario.client_count() > 0 && profile.liveness > 0 &&
         (!scenario.check.liveness || scenario.check.heals(Heal::scheduled)) &&
         !scenario.check.excepts(Liveness::name) && !pins_liveness;
}

std::string_view why_no_episodes(const Scenario& scenario, const Profile& profile,
                                 const BaselineRuns& baseline_runs) {
  const Swept swept{scenario, profile, baseline_runs};
  const auto is_drawn = [&](const NemesisRow& row) {
    return row.share == WorkShare::episodes && row.is_drawn_for(swept);
  };
  if (profile.episode_share.is_zero() || std::ranges::any_of(nemesis_table(), is_drawn)) return {};
  return has_room_for_episodes(swept)
             ? "none of their kinds suits these nodes, so other faults took their place"
             : "the duration is too short for an episode with these timeouts; lengthen it";
}

Scenario with_random_faults(const Scenario& original, const Profile& profile, std::uint64_t seed,
                            const BaselineRuns& baseline_runs) {
  const Swept swept{original, profile, baseline_runs};
  const NemesisRow& row = row_of_seed(swept, seed);
  Scenario scenario = draw_run(row, swept, seed);
  if (StartupOdds::starts_from_nothing(seed) || attacks_first_start(scenario))
    scenario.kept_disks.reset();
  if (original.is_pinned("kept_disks")) scenario.kept_disks = original.kept_disks;
  if (!scenario.workload && profile.liveness > 0 &&
      scenario.groups.front().algorithm->operations.empty()) {
    add_quiet_period(scenario, original.faults.size(), RunLengthLimits::quiet_period_in_timeouts);
  }
  if (!row.checks_liveness) return scenario;
  if (scenario.client_count() > 0 && scenario.check.excepts(Liveness::name) &&
      !scenario.workload->is_finite() && !scenario.is_pinned("duration")) {
    add_quiet_period(scenario, original.faults.size(), RunLengthLimits::last_requests_in_timeouts);
  }
  if (adds_liveness(profile, scenario)) {
    scenario.check.liveness = Liveness{};
    scenario.check.liveness->timeout_multiple = profile.liveness;
    scenario.check.liveness->optional = scenario.workload->is_finite();
  }
  return scenario;
}

std::string pinned_against_varied_options(const Scenario& scenario) {
  // An option that one draw in four changes shows in so many draws, but for a chance of 1 in
  // 10,000.
  constexpr std::uint64_t draws = 32;
  for (std::uint64_t seed = 0; seed < draws && !scenario.pinned_paths.empty(); ++seed) {
    Scenario varied = scenario;
    Stream random(seed, Purpose::fault, 0);
    if (std::string pinned = vary_options(varied, random); !pinned.empty()) return pinned;
  }
  return {};
}

// Only a few kinds of faults make a setting matter that has no effect without them.
std::vector<Note> notes_of(const Scenario& scenario, const Profile& profile) {
  const std::pair<Family, FaultAction> samples[] = {{Family::bandwidth, LinkBandwidth{}},
                                                    {Family::flapping, Flap{}},
                                                    {Family::pause, Pause{}},
                                                    {Family::slow, SlowDisk{}}};
  std::vector<FaultAction> drawn;
  for (const auto& [family, action] : samples) {
    if (std::ranges::count(profile.families, family) > 0) drawn.push_back(action);
  }
  return notes_with_more_faults(scenario, drawn);
}

}  // namespace ballast
