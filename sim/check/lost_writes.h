// Counts lost writes from the history of the clients, so it works for any store.
#pragma once

#include <deque>

#include "sim/check/client_operation.h"

namespace ballast {

// A read *misses* a write if the write was acknowledged before the read began, and the read returns
// a value that the write had replaced. The write is lost unless a read returns it after that. A
// linearizable history has no lost write. `history` is in the order of the invocations.
std::uint64_t count_lost_writes(const std::deque<ClientOperation>& history);

// Whether a write that was acknowledged before `time` has a key without a successful read from then
// on. The history cannot tell whether that write has survived until that time.
bool has_unread_write(const std::deque<ClientOperation>& history, Time time);

}  // namespace ballast
