// Puts a lack of progress into sentences.
#pragma once

#include <vector>

#include "sim/output/story/stall_selection.h"
#include "sim/output/story/story.h"

namespace ballast {

// Tells the diagnosis, then the selected events, and then the faults that are in force. `outages`
// is the result of outages_at() for the time of the violation.
std::vector<StoryLine> word_stall(const StallEvidence& stall, const StallSelection& selection,
                                  std::vector<Sentence> outages, const Names& names);

}  // namespace ballast
