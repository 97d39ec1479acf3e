// The notes on what programs and real servers have done in a run.
#pragma once

#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/run/run.h"

namespace ballast {

// Adds the reports of all nodes to the `warnings`, `unused`, `notes` and `program_files` of the
// outcome.
void report_programs(const Scenario& scenario, const World& world, RunOutcome& outcome);

// Returns a note for each of the first few warnings, and one note for all that is unused.
std::vector<Note> program_notes(std::vector<Note> warnings, const std::vector<std::string>& unused);

}  // namespace ballast
