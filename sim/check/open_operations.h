// Shortens a linearizable history to the part that later operations can still depend on.
#pragma once

#include <deque>

#include "sim/check/client_operation.h"
#include "sim/history/model.h"

namespace ballast {

// Whether open_operations() knows the model: registers, and maps of them.
bool can_settle(history::Model model);

// An operation that shows the value of its key, and overlaps no other that is open or has
// succeeded, divides the key's history: every linearization has that value there. This function
// replaces the last such operation by a write of the value, and drops those before it. An operation
// of unknown outcome stays, because it may yet take effect, unless a client has seen its value.
//
// Whatever continues the history linearizably also continues the result so. The reverse can fail
// only where an operation of unknown outcome had an effect that no read shows, and would need one
// again.
//
// REQUIRES a linearizable history, in the order of invocation, up to `now`.
std::deque<ClientOperation> open_operations(const std::deque<ClientOperation>& operations,
                                            history::Model model, Time now);

}  // namespace ballast
