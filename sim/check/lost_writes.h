// Counts lost writes from the history of the clients, so it works for any store.
#pragma once

#include <cstddef>
#include <deque>

#include "sim/check/client_operation.h"

namespace ballast {

struct LostWrites {
  std::uint64_t count = 0;
  // The final reads of so many written keys are incomplete, so their writes may be lost too.
  std::uint64_t unsettled_keys = 0;
  // Some final reads of so many keys miss a write that others show.
  std::uint64_t disputed_keys = 0;
};

// The *final reads* of a key begin at `from` or later, and before its next write. A read *misses* a
// write if it returns a value that the write had replaced. A write that was acknowledged before
// `from` is lost if all successful final reads miss it, and each of the servers has had its turn.
// So a replica that is merely behind loses nothing, and neither does a linearizable store.
//
// `history` is in the order of the invocations.
LostWrites count_lost_writes(const std::deque<ClientOperation>& history, Time from,
                             std::size_t servers);

}  // namespace ballast
