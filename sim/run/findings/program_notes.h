// The notes on what programs and real servers have done in a run.
#pragma once

#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/run/run_view.h"

namespace ballast {

// Collects the reports of all nodes.
ProgramRemarks program_remarks(const RunView& run);

// Returns a note for each of the first few warnings, and one note for all that is unused.
std::vector<Note> program_notes(std::vector<Note> warnings, const std::vector<std::string>& unused);

}  // namespace ballast
