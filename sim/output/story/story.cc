#include "sim/output/story/story.h"

#include "sim/output/story/selection.h"
#include "sim/output/story/wording.h"
#include "sim/output/text/stacks.h"

namespace ballast {

void StoryBuilder::end(const World& world, const ViolationEvidence& evidence) {
  if (!evidence.stall) return;
  const Names names(scenario_);
  for (NodeId node{1}; node.value <= scenario_.server_count(); node = node.next()) {
    const ProgramView* program = world.process(node).program();
    const std::string text = program == nullptr ? "" : stacks_text(program->take_stacks(), "  ");
    if (!text.empty()) stacks_ += formatted("{}\n{}", names.label(node), text);
  }
}

Story StoryBuilder::tell(const RunOutcome& outcome) const {
  Story story = story_in_words(select_story(scenario_, log_, outcome), scenario_, log_, outcome);
  story.stacks = stacks_;
  return story;
}

std::optional<Story> story_of(const Scenario& scenario) {
  StoryBuilder builder(scenario);
  const RunOutcome outcome = run(scenario, demands_of(scenario), {.recorder = &builder});
  if (outcome.violations.empty()) return std::nullopt;
  return builder.tell(outcome);
}

}  // namespace ballast
