#include "sim/output/story/story.h"

#include "sim/output/story/selection.h"
#include "sim/output/story/wording.h"

namespace ballast {

Story StoryBuilder::tell(const RunOutcome& outcome) const {
  return story_in_words(select_story(scenario_, log_, outcome), scenario_, log_, outcome);
}

std::optional<Story> story_of(const Scenario& scenario) {
  StoryBuilder builder(scenario);
  const RunOutcome outcome = run(scenario, demands_of(scenario), {.recorder = &builder});
  if (outcome.violations.empty()) return std::nullopt;
  return builder.tell(outcome);
}

}  // namespace ballast
