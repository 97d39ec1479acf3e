// Words what a reader of a recorded run should know first, such as its elections and outages.
#pragma once

#include <vector>

#include "sim/run/run.h"

namespace ballast {

// The messages are sentences without full stops.
std::vector<Note> findings_of(const Scenario& scenario, const RunOutcome& outcome);
// Returns the notes of the run, and those that follow from its explanation.
std::vector<Note> notes_of(const Scenario& scenario, const RunOutcome& outcome);

}  // namespace ballast
