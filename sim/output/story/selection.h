// Arranges the statements of a story. A small run is told whole, and of a large one only what
// lies near the subjects of its violation.
#pragma once

#include <vector>

#include "sim/output/story/statement.h"
#include "sim/output/story/witnesses.h"

namespace ballast {

struct StorySelection {
  // A line has the index of one statement, or those of a few steps that one node took in quick
  // succession. A paragraph has faults, or else lines that follow each other closely.
  using Line = std::vector<std::size_t>;
  using Paragraph = std::vector<Line>;

  Witnesses witnesses;
  // The timeline has a row for each statement. They are in the order of the run.
  std::vector<Statement> statements;
  // The paragraphs have every statement that is no background.
  std::vector<Paragraph> paragraphs;
  // If the nodes state facts, an outline has the faults, the key facts and the wrong answers.
  std::vector<Statement> outline;
  // Whether the check has judged those very facts, so that the outline has all of its argument.
  bool outline_suffices = false;
  // Whether the story would be long with a line for each statement. It is then told more tersely.
  bool is_folded = false;
  // Counts the statements that a large run has no room for. It is 0 if the run is told whole.
  std::uint64_t left_out = 0;
};

// Steps follow each other quickly if at most this time lies between them. It is a round trip, or a
// twentieth of the nodes' timeout if that is longer.
Duration quick_succession(const Scenario& scenario);

// Selects for the first violation of the outcome. REQUIRES that there is one.
StorySelection select_story(const Scenario& scenario, const EventLog& log,
                            const RunOutcome& outcome);

}  // namespace ballast
