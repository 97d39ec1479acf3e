// Selects events for the story of nodes that state few facts. It uses their messages, their records
// on disk and their visible state instead.
#pragma once

#include <map>
#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/relevance.h"
#include "sim/output/story/statement.h"
#include "sim/output/text/names.h"

namespace ballast {

// The path of one update through the servers. All pointers point into the EventLog.
struct Trail {
  const Invoked* update = nullptr;
  std::vector<Statement> statements;
  // The timeline should show these steps, because the statements refer to them.
  std::vector<const TraceRecord*> steps;
  // The event is 0 if no statement tells of the update's acknowledgement.
  EventId acknowledgement;
  // A server lost the update in this crash. It may be null.
  const TraceRecord* crash = nullptr;
};

// Follows an update from its client through messages, records and crashes, to find why the `answer`
// does not show it. Repeats the run once, to see what carries the update. Returns an empty trail if
// the update cannot be followed.
Trail follow_update(const Scenario& scenario, const EventLog& log, RequestId update,
                    const TraceRecord& answer);

// Ranks the servers' steps that could have influenced the given ones, and that changed a state or
// wrote a record. The keys are positions in the log.
std::map<std::uint64_t, Relevance> rank_causal_past(const EventLog& log,
                                                    const std::vector<EventId>& steps,
                                                    const Names& names);

}  // namespace ballast
