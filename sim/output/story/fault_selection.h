// Selects the faults that a story tells as steps.
#pragma once

#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/statement.h"

namespace ballast {

// A story tells every fault if the run has at most this many, as nearly all shrunk runs do. More
// would bury the steps of the nodes, and most of them would not matter.
inline constexpr std::size_t max_told_faults = 16;

// Returns a statement for each injected fault, scripted message and crash up to `until`. If they
// are too many, it returns one that counts the injected faults instead.
std::vector<Statement> select_faults(const Scenario& scenario, const EventLog& log,
                                     const RunOutcome& outcome, Time until);

// Returns the statement about a crash, which also tells when the node was back.
Statement crash_statement(const TraceRecord& crash, const EventLog& log, Time until);

}  // namespace ballast
