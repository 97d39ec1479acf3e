// The story of a violation: the broken property, the events that conflict, and all that happened
// before. It infers nothing (../README.md). A reader who knows the algorithm should be able to
// find the bug from the story alone.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/statement.h"
#include "sim/output/text/names.h"

namespace ballast {

// One row of a story's timeline: an event at a node, or an injected fault.
struct StoryRow {
  Time at;
  std::string node = {};  // An injected fault has no node.
  std::string what;       // The node is the subject of this clause: "was killed".
  EventId event;
  // Identifies the step or the sending from which the event follows, or is 0.
  EventId cause = {};
  // Whether the event is one of those that together violate the property.
  bool is_witness = false;
  // Holds the name of the fact, or else of the OccurrenceKind.
  std::string kind = "fault";
  bool is_named = false;  // See Statement.
};

// A sentence with its place in the run.
struct StoryLine {
  std::string text;
  Time at;
  EventId event;  // The event is 0 if only the time is known.
  // Only the line of an earlier violation has these two. They mean the same as in Story.
  std::string property = {};
  std::string summary = {};
};

// A sentence in one of a story's numbered steps.
struct StepSentence {
  StoryLine line;
  Time until;  // A sentence may tell several steps. This is the time of the last one.
  // Further sentences, such as the node's state. The terminal leaves them out.
  std::string detail = {};
  // These three mean the same as in StoryRow.
  std::string node = {};
  std::string kind = "fault";
  bool is_witness = false;
  // These say which records of the trace the sentence restates, so that a test can check it.
  StatementKind claim = StatementKind::fault;
  std::vector<EventId> events = {};
  // The kind of a fault, and see Statement::crashed_node. Other sentences leave both empty.
  std::string fault = {};
  std::string crashed_node = {};
};

// A step is what the nodes did in quick succession, or else the faults in between. It is never
// empty.
using StoryStep = std::vector<StepSentence>;

// The explanation of one violation, in sentences and a timeline that are ready to print.
struct Story {
  // These give the violated property's name, its meaning in one sentence, and where it is stated.
  std::string property;
  std::string summary;
  std::string source;
  // The sentence says what conflicts. If it only names an anomaly of the history, the explanation
  // has the exact argument.
  std::string sentence;
  std::string explanation;
  Time at;
  // The event is 0 if the violation was found in the history of the whole run.
  EventId event;
  // This is Violation::step or, for a history, the step that has sent the last of the wrong
  // answers.
  EventId step;
  std::vector<StoryLine> earlier_violations;
  // For a stall: what the nodes were doing while no request was answered, and why.
  std::vector<StoryLine> diagnosis;
  // See StorySelection. The page shows the outline in place of the steps, and if it suffices, so
  // does the terminal.
  std::vector<StoryStep> outline;
  bool outline_suffices = false;
  // Tells what happened, oldest first.
  std::vector<StoryStep> steps;
  bool is_bare = false;  // The steps have Verbosity::bare, to fit on one screen.
  std::vector<std::string> final_states;
  // For a stall: where the threads of the programs and real servers wait at the end, as lines.
  std::string stacks;
  // The rows form the timeline, oldest first.
  std::vector<StoryRow> rows;
  // If the run is too large to be told whole, the steps lack at least so many statements.
  std::uint64_t left_out = 0;
  // Holds the first log index or slot in dispute, or 0 if there is none.
  std::uint64_t disputed_entry = 0;
};

// Listens to a run that ends in a violation and then tells its story.
class StoryBuilder final : public Recorder {
 public:
  explicit StoryBuilder(const Scenario& scenario) : scenario_(scenario), log_(scenario) {}

  OccurrenceMask wants() const override { return log_.wants(); }
  bool wants_states() const override { return log_.wants_states(); }
  JsonWriter::Style state_style() const override { return log_.state_style(); }
  void see(const Occurrence& seen, const World& world) override { log_.see(seen, world); }
  void end(const World& world, const ViolationEvidence& evidence) override;

  // REQUIRES that the outcome, of this very run, holds a violation.
  Story tell(const RunOutcome& outcome) const;

 private:
  const Scenario& scenario_;
  EventLog log_;
  std::string stacks_;
};

// Runs the scenario and tells the story of its violation, if it has one.
std::optional<Story> story_of(const Scenario& scenario);

// Returns the text of violation.md. `more` is Markdown, and goes before the first section.
std::string violation_md(const Scenario& scenario, const Story& story, std::string_view more = {});

// Returns the violation and its numbered steps as lines for a terminal.
std::vector<std::string> in_short(const Story& story);

// Estimates how many lines of a terminal some sentences of in_short() take.
std::size_t lines_in_terminal(std::span<const std::string> sentences);
// A sweep prints a story whole if it takes at most so many, without its headline.
inline constexpr std::size_t lines_of_screen = 45;

// Writes the story as the JSON object that story.json and the page hold.
void write_json(JsonWriter& w, const Story& story);

}  // namespace ballast
