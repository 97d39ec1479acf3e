// An episode is a short sequence of related faults, such as an outage of the leader and a crash of
// its successor. It needs nothing from the nodes: no facts, and no timers that a fault could fire.
// Its times are multiples of the nodes' own timeout and round trip. So one table of episodes serves
// built-in algorithms, programs and real servers.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/nemesis/nemesis.h"

namespace ballast {

struct EpisodeSchedule {
  std::vector<Fault> faults;
  Time end;  // The last episode is planned to be over by then.
};

// Whether the profile lists some kind of episode, and the family that this kind needs.
bool allows_episodes(const Profile& profile);

// Whether some kind of episode suits both the profile and the nodes.
bool has_episodes(const Profile& profile, const NemesisContext& context);

// Returns the kinds of episodes that this seed uses. REQUIRES has_episodes().
std::vector<EpisodeKind> enabled_episodes(const Profile& profile, const NemesisContext& context,
                                          std::uint64_t seed);

// Returns episodes that follow each other from `start` on. The last one begins before the end of
// the context's duration, and may reach beyond it. REQUIRES has_episodes().
EpisodeSchedule draw_episodes(const Profile& profile, const NemesisContext& context, Time start,
                              std::uint64_t seed);

}  // namespace ballast
