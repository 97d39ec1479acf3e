// Selects the faults that a story tells as steps.
#pragma once

#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/statement.h"

namespace ballast {

// A story tells every fault if the run has at most this many, as nearly all shrunk runs do. More
// would bury the steps of the nodes, and most of them would not matter.
inline constexpr std::size_t max_told_faults = 16;

// A story of a run with more faults tells at most this many, the last ones.
inline constexpr std::size_t max_told_of_many_faults = 6;

// Returns a statement for each injected fault, scripted message and crash up to `until`. If the
// faults are too many, one statement counts them, and only those in force at `conflict_start` or
// later are told. A real server is too slow to be shrunk far, and its story should still have them.
std::vector<Statement> select_faults(const Scenario& scenario, const EventLog& log,
                                     const RunOutcome& outcome, Time conflict_start, Time until);

// Returns the statement about a crash, which also tells when the node was back.
Statement crash_statement(const TraceRecord& crash, const EventLog& log, Time until);

}  // namespace ballast
