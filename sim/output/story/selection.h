// Selects what the story of a violation tells. The result is data; wording.h puts it into words.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "sim/output/record/event_log.h"
#include "sim/output/story/stall_selection.h"
#include "sim/output/story/statement.h"

namespace ballast {

// The pointers point into the EventLog and the RunOutcome. Fields that Story or StoryRow also have
// are explained there.
struct StorySelection {
  struct Row {
    const TraceRecord* record = nullptr;
    bool is_witness = false;
    bool is_named_operation = false;
    // Whether the meaning of an arrival depends on what the node knew, as that of a vote request.
    bool shows_state = false;
    std::uint64_t repeats = 0;  // See StallSelection::Row.
  };

  // Real servers are opaque: they show their logs and the bytes that they send, but not their
  // steps. Their story quotes the logs instead.
  bool servers_are_opaque = false;
  // Whether the servers state so few facts that the rows must tell what each step changed, wrote
  // and sent.
  bool shows_steps = false;

  EventId event;
  std::uint64_t disputed_entry = 0;
  std::set<NodeId> involved_nodes;
  std::vector<const Violation*> earlier_violations;
  std::optional<StallSelection> stall;
  // These become the numbered steps. They are in the order of the run.
  std::vector<Statement> statements;
  // The statements of a trail are about this update. It is null if there is no trail.
  const Invoked* followed_update = nullptr;

  // Together, the rows and the faults are at most StoryBuilder::max_rows.
  std::vector<Row> rows;
  std::vector<const Fault*> faults;
  std::uint64_t rows_left_out = 0;
};

// A witness is a fact, a failed assertion, or a whole step that left the node in a wrong state.
inline bool is_step_witness(const TraceRecord& witness) {
  return !witness.fact && witness.what != OccurrenceKind::assertion_failed;
}

// Selects for the first violation of the outcome. REQUIRES that there is one.
StorySelection select_story(const Scenario& scenario, const EventLog& log,
                            const RunOutcome& outcome);

}  // namespace ballast
