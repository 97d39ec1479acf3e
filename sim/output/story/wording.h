// Puts the selected events of a story into words.
#pragma once

#include "sim/output/story/selection.h"
#include "sim/output/story/story.h"

namespace ballast {

// REQUIRES that the selection was made from this scenario, log and outcome.
Story story_in_words(const StorySelection& selection, const Scenario& scenario, const EventLog& log,
                     const RunOutcome& outcome);

}  // namespace ballast
