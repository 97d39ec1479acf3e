// Finds the notes on a scenario. Its fields declare when they apply, and algorithms add further
// notes through AlgorithmConfig::notes(); see sim/protocol/notes.h.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Adds to Scenario::notes. REQUIRES a scenario that has passed cross-validation.
void find_notes(Scenario& scenario);

// Scenario::notes, followed by the notes that depend on the duration and the rate. Commands change
// these two after a scenario is read.
std::vector<Note> notes_of(const Scenario& scenario);
// Returns the notes for runs that also have faults of these kinds.
std::vector<Note> notes_with_more_faults(const Scenario& scenario,
                                         std::span<const FaultAction> actions);

// The notes of several scenarios, such as the cells of a grid.
struct LabelledNotes {
  std::string label;
  std::vector<Note> notes;
};
// Each note once. A note that only some scenarios have begins with their labels.
std::vector<Note> distinct_notes(std::span<const LabelledNotes> scenarios);

// The time by which every request of the workload's recording has been answered or has timed out;
// 0 without a recording.
Duration end_of_recording(const Workload& workload);

// Returns the path of the setting that holds the recorded requests, or "" if there are none.
std::string setting_of_recording(const Workload& workload);

}  // namespace ballast
