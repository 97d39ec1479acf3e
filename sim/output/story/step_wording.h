// Turns the statements of a story into its numbered steps.
#pragma once

#include <vector>

#include "sim/output/story/record_words.h"
#include "sim/output/story/selection.h"
#include "sim/output/story/story.h"

namespace ballast {

std::vector<StoryStep> steps_in_words(const StorySelection& selection, const RecordWords& words,
                                      const RunOutcome& outcome);

}  // namespace ballast
