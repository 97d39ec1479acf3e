// Linearizability of a set that only grows, without a search.
#pragma once

#include <string>
#include <vector>

#include "sim/history/operation.h"

namespace ballast::history {

// The result for one set.
struct Finding {
  OperationList witness;   // if it is linearizable
  std::string sentence;    // if it is not: why
  OperationIndex at = {};  // and the operation that shows it
};

// The reads must form a chain under inclusion, and each element is added between the last read that
// lacks it and the first that has it. This leaves essentially one order to check. Adds may be
// repeated or unknown.
Finding check_set(const History& history, const OperationList& operations);

}  // namespace ballast::history
