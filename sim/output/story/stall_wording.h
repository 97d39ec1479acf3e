// Puts a lack of progress into sentences.
#pragma once

#include <vector>

#include "sim/output/story/stall_selection.h"
#include "sim/output/story/story.h"

namespace ballast {

// Tells the diagnosis, then the selected events, and then the faults that are in force.
// `active_faults` is the result of describe_active_faults() for the time of the violation.
std::vector<StoryLine> describe_stall(const StallEvidence& stall, const StallSelection& selection,
                                      std::vector<Sentence> active_faults, const Names& names);

}  // namespace ballast
