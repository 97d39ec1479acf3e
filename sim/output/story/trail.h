// The story of nodes that state few facts, told from their messages, records and visible state.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/output/story/relevance.h"
#include "sim/output/story/story.h"

namespace ballast {

struct Trail {
  std::vector<StoryLine> sentences;
  std::vector<const TraceRecord*> steps;  // of which they speak
  EventId acknowledged;                   // the update; none if no sentence says so
  const TraceRecord* crash = nullptr;     // the first after the last sign of the update
};

// Follows an update from its client through messages, records and crashes, and tells where it
// parted from the `answer` that should have shown it. Repeats the run once, to see what carries the
// update.
Trail follow_update(const Scenario& scenario, const EventLog& log, RequestId update,
                    const TraceRecord& answer);

// Weighs the servers' steps that could have influenced those given, and that changed a state or
// wrote a record. A change of role matters more than a counter that grows.
std::map<std::uint64_t, Relevance> weigh_past(const EventLog& log,
                                              const std::vector<EventId>& steps,
                                              const Names& names);

// "on receiving Vote (term 2) from n3", "when its timer \"election\" fired"
std::string trigger_text(const TraceRecord& start, const Names& names);
// "; term 1 -> 2; wrote Vote (term 2); sent Vote (granted true) to n1"
std::string effects_text(const TraceRecord& start, const EventLog& log, const Names& names);

}  // namespace ballast
