// Packs episodes into a run.
#include <algorithm>

#include "sim/base/assert.h"
#include "sim/nemesis/episode.h"
#include "sim/nemesis/families.h"
#include "sim/nemesis/scenario_odds.h"
#include "sim/nemesis/variations.h"
#include "sim/nemesis/wide_run.h"
#include "sim/run/round_trip.h"

namespace ballast {
namespace {

// A run of episodes has a length of its own, if the scenario allows that.
struct EpisodeRunOdds {
  // The last episode begins within this many timeouts. The start of the nodes and the first
  // election are paid once for each run, so a run has room for several episodes.
  static constexpr LogRange length_in_timeouts{3, 12};
  static constexpr std::int64_t usual_length_in_timeouts = 20;  // with the final reads
  // Long timeouts must not make a run of a busy scenario many times as expensive as the user chose.
  static constexpr std::int64_t max_length_in_durations = 4;
  // A scenario gets episodes only if it has this much time after its first answer.
  static constexpr std::int64_t min_room_in_timeouts = 3;
  static constexpr PercentOfTimeout gap{1, 50};
  // A long run spreads its episodes out, so that its schedule stays short.
  static constexpr std::int64_t max_episodes = 24;
  // Episodes find four times as many lost writes with keys that are written once, so their final
  // reads may take long.
  static constexpr std::uint64_t max_timeouts_to_read = 4;
};

// Returns the family of a fault that an episode has drawn. One-way cuts count as partitions, and
// held or reordered messages as delays.
Family family_of(const FaultAction& action) {
  if (action.is<Split>() || action.is<Cut>()) return Family::partition;
  if (action.is<LinkDelay>() || action.is<LinkClog>() || action.is<LinkReorder>())
    return Family::delay;
  if (action.is<LinkReplay>()) return Family::duplicate;
  if (action.is<Crash>()) return Family::crash;
  if (action.is<CrashAtWrite>()) return Family::torn;
  if (action.is<Pause>() || action.is<StallThread>()) return Family::pause;
  if (action.is<DiskStall>()) return Family::disk;
  if (action.is<FireTimer>()) return Family::leadership;
  if (action.is<Administer>()) return Family::operator_;
  if (action.is<RateChange>()) return Family::load;
  SIM_ASSERT(action.is<ClockJump>() || action.is<ClockDrift>() || action.is<ClockFreeze>(),
             "each fault of an episode belongs to a family");
  return Family::clock;
}

// Removes the faults that the profile does not allow, and those that depend on one of them.
void keep_allowed_faults(std::vector<Fault>& faults, const Profile& profile) {
  std::vector<std::string> removed_ids;
  std::erase_if(faults, [&](const Fault& fault) {
    const bool is_orphan = fault.after && std::ranges::count(removed_ids, fault.after->fault) > 0;
    if (!is_orphan && profile.has(family_of(fault.action))) return false;
    removed_ids.push_back(fault.id);
    return true;
  });
}

class EpisodePacker : FaultDraws {
 public:
  EpisodePacker(const Profile& profile, const NemesisContext& context, std::uint64_t seed)
      : FaultDraws(profile, context, seed, NemesisStream::episodes), seed_(seed) {}

  // The last episode begins before the end of the context's duration, and may reach beyond it.
  DrawnFaults pack(Time start, DrawnFaults (*draw_episode)(const EpisodeSlot&)) {
    DrawnFaults all{{}, start};
    const Duration min_spacing = context_.duration / EpisodeRunOdds::max_episodes;
    for (std::uint64_t number = 0; start < Time{} + context_.duration; ++number) {
      DrawnFaults episode = draw_episode({profile_, context_, seed_, number, start});
      keep_allowed_faults(episode.faults, profile_);
      std::ranges::move(episode.faults, std::back_inserter(all.faults));
      all.end = episode.end;
      start = std::max(episode.end, start + min_spacing) + draw(EpisodeRunOdds::gap);
    }
    return all;
  }

 private:
  std::uint64_t seed_;
};

// Without a baseline, the first election is taken to be over after a timeout.
Time start_of_service(const Scenario& scenario, const Baseline& baseline) {
  if (baseline.events > 0) return baseline.first_answer_at;
  const Duration workload_start =
      scenario.workload ? scenario.workload->earliest_start() : Duration{};
  return Time{} + std::max(workload_start, inactivity_timeout_of(scenario));
}

Duration max_length_with_episodes(const Scenario& scenario) {
  if (!has_free_length(scenario)) return scenario.duration;
  return std::min(scenario.duration, max_estimated_wait) * EpisodeRunOdds::max_length_in_durations;
}

}  // namespace

bool has_room_for_episodes(const Swept& swept) {
  const Duration start = start_of_service(swept.scenario, swept.baseline) - Time{};
  return max_length_with_episodes(swept.scenario) - start >=
         inactivity_timeout_of(swept.scenario) * EpisodeRunOdds::min_room_in_timeouts;
}

std::uint64_t cost_of_episodes(const Swept& swept) {
  const Duration longest = max_length_with_episodes(swept.scenario);
  const Duration usual =
      inactivity_timeout_of(swept.scenario) * EpisodeRunOdds::usual_length_in_timeouts;
  return swept.events_in(has_free_length(swept.scenario) ? std::min(usual, longest) : longest);
}

// If its length is free, the run ends a timeout after the last episode, so that the clients see the
// state which that has left.
void draw_episodes(Scenario& scenario, const Swept& swept, DrawnFaults (*draw)(const EpisodeSlot&),
                   Hunt hunt) {
  const Profile& profile = swept.profile;
  vary_settings(scenario, profile);
  Stream random = swarm_stream(scenario.seed, SwarmStream::of_row);
  NemesisContext context = swept.context(scenario);
  const Duration timeout = context.inactivity_timeout;
  const Duration longest = max_length_with_episodes(swept.scenario);
  const Time start =
      start_of_service(scenario, swept.baseline) +
      Duration{static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(timeout.ns) + 1))};
  if (has_free_length(swept.scenario)) {
    const auto timeouts =
        static_cast<std::int64_t>(EpisodeRunOdds::length_in_timeouts.draw(random));
    context.duration = std::min(start - Time{} + timeout * timeouts, longest);
  }
  DrawnFaults drawn = EpisodePacker(profile, context, scenario.seed).pack(start, draw);
  if (has_free_length(swept.scenario))
    context.duration = scenario.duration = std::min(drawn.end - Time{} + timeout, longest);
  // Episodes do not wait for a server's start, and so their company must not come earlier.
  const Duration offset = scenario.all_have(Ability::instant_start) ? Duration{} : start - Time{};
  context.duration -= std::min(offset, context.duration);
  for (Fault& fault :
       faults_of_families(extra_family(profile, random), profile, context, scenario.seed)) {
    fault.at += offset;
    drawn.faults.push_back(std::move(fault));
  }
  std::erase_if(drawn.faults,
                [&](const Fault& fault) { return fault.at >= Time{} + scenario.duration; });
  const Ratio writes_once = hunt == Hunt::stale_reads ? Ratio{0, 1}
                            : hunt == Hunt::both || profile.write_once_share.is_zero()
                                ? profile.write_once_share
                                : Ratio{1, 1};
  finish_wide_run(scenario, swept, std::move(drawn.faults),
                  {writes_once, EpisodeRunOdds::max_timeouts_to_read});
}

}  // namespace ballast
