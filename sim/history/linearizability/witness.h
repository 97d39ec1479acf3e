// Builds a linearization from the order of a replicated log, without a search.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

// Orders updates by RecordedOperation::slot. Reads keep their log position if that works;
// otherwise each takes the earliest legal position that real time allows. Returns nothing if a
// known update is missing from the log or the order fails; a search must then decide. The cost
// grows with the length and the concurrency of the history.
std::optional<OperationList> witness_by_log(const History& history, Model model,
                                            const OperationList& operations);

}  // namespace ballast::history
