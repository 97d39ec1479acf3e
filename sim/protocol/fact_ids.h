// The identifiers that facts share: terms, log positions, ballots and values.
#pragma once

#include <cstdint>

#include "sim/base/describe.h"
#include "sim/base/ids.h"

namespace ballast {

// Numbers the periods of leadership; 0 is "before the first".
using Term = Id<struct TermTag>;
// A position in a replicated log, from 1; 0 is "before the first entry".
using LogIndex = Id<struct LogIndexTag>;
// The number of one decision among many; single-decree algorithms use 1.
using Slot = Id<struct SlotTag>;
// Identifies a proposed, appended or decided value by the digest of its content.
using ValueDigest = Id<struct ValueDigestTag>;

// A proposal number: unique to its proposer, ordered by round, then by proposer.
// The default is below every ballot that a proposer can choose.
struct Ballot {
  std::uint64_t round = 0;
  NodeId proposer;
  friend constexpr auto operator<=>(const Ballot&, const Ballot&) = default;
  BALLAST_DESCRIBE(Ballot, round, proposer);
};

}  // namespace ballast
