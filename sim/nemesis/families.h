// Draws the faults of the ordinary families, at random times.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/nemesis/context.h"
#include "sim/nemesis/profile.h"

namespace ballast {

// Returns the families that this seed enables, sorted: either each with the profile's
// `family_probability`, or one to three. It may add `triggered`.
std::vector<Family> enabled_families(const Profile& profile, std::uint64_t seed);

// Faults at events and episodes need a system that works between them, so their runs get at most
// one ordinary family. Returns that family, or none.
std::vector<Family> extra_family(const Profile& profile, Stream& random);

// Returns the schedule, sorted by time. Each family has its own random stream, so its faults do not
// depend on which other families are enabled.
std::vector<Fault> faults_of_families(const std::vector<Family>& families, const Profile& profile,
                                      const NemesisContext& context, std::uint64_t seed);

}  // namespace ballast
