// The story of a violation: the broken property, the facts that conflict, and the events that led
// there. A reader who knows the algorithm should be able to find the bug from the story alone.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/text/names.h"

namespace ballast {

struct StoryRow {
  Time at;
  std::string node;
  std::string what;  // the main clause
  EventId event;
  EventId cause;               // the step or the sending from which it follows; 0 for none
  bool clashes = false;        // the row is a witness
  std::string kind = "fault";  // the name of the fact, or else of the OccurrenceKind
  bool named = false;          // the row begins or ends an operation that the violation names
  std::string detail = {};     // continues the main clause, with its own punctuation
};

// A sentence with its place in the run.
struct StoryLine {
  std::string text;
  Time at;
  EventId event;              // none if only the time is known
  std::string property = {};  // of an earlier violation
  std::string summary = {};   // that property as a sentence
};

struct Story {
  std::string property;
  std::string summary;      // the property as a sentence
  std::string source;       // where it is stated
  std::string sentence;     // the clash
  std::string explanation;  // the exact argument, if the sentence only names an anomaly
  Time at;
  EventId event;                    // none if it was found in the history of the whole run
  std::vector<StoryLine> before;    // earlier violations of other properties
  std::vector<StoryLine> causes;    // how each of the clashing facts came about
  std::vector<StoryLine> losses;    // crashes of the nodes involved, and what they lost
  std::vector<std::string> states;  // of the nodes involved, in the end
  std::vector<StoryRow> rows;       // in the order of time
  std::size_t quotes = 0;           // the causes that are lines of a server's log
  std::uint64_t left_out = 0;       // rows that seemed to matter less
  std::uint64_t entry = 0;          // the first log index or slot in dispute; 0 for none
};

// Listens to a run that ends in a violation and then tells its story.
class StoryBuilder final : public Recorder {
 public:
  static constexpr std::size_t max_rows = 40;

  explicit StoryBuilder(const Scenario& scenario) : scenario_(scenario), log_(scenario) {}

  OccurrenceMask wants() const override { return log_.wants(); }
  bool wants_states() const override { return log_.wants_states(); }
  JsonWriter::Style state_style() const override { return log_.state_style(); }
  void see(const Occurrence& seen, const World& world) override { log_.see(seen, world); }

  // REQUIRES that the outcome, of this very run, holds a violation.
  Story tell(const RunOutcome& outcome) const;

 private:
  const Scenario& scenario_;
  EventLog log_;
};

// Runs the scenario and tells the story of its violation, if it has one.
std::optional<Story> story_of(const Scenario& scenario);

// violation.md. `more` is put below the sentence that says what is violated.
std::string violation_md(const Scenario& scenario, const Story& story, std::string_view more = {});

// The same in at most `most` lines besides its quotes, for a terminal.
std::vector<std::string> in_short(const Story& story, std::size_t most = 10);

}  // namespace ballast
