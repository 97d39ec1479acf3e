// Explains a lack of progress: which nodes and links are broken, what the oldest unanswered request
// waits for, and what the nodes did instead of answering.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/relevance.h"
#include "sim/output/story/story.h"
#include "sim/output/text/names.h"

namespace ballast {

struct StallStory {
  // An event for the story's table. Rows of lower relevance are dropped first.
  struct Row {
    const TraceRecord* event = nullptr;
    Relevance relevance = Relevance::first_step_in_stall;
    std::uint64_t repeats = 0;  // later events of the same kind at the same node
  };
  std::vector<StoryLine> sentences;
  std::vector<Row> rows;
};

// `end` is the time of the violation.
StallStory tell_stall(const StallEvidence& stall, Time end, const EventLog& log,
                      const Names& names);

}  // namespace ballast
