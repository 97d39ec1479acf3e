// Chooses which lines of the servers' logs a story tells. This selects, and infers nothing.
#pragma once

#include <string>
#include <vector>

#include "sim/output/story/statement.h"

namespace ballast {

// Returns the line without the words that have a digit, such as times and ids.
std::string shape_of_line(std::string_view line);

// Returns how far a time lies from the violation's subjects. Harm tends to follow them, so a time
// after them counts as nearer than one equally far before.
Duration distance_from_subjects(Time at, Time subjects);

// Beside the lines that the user's patterns mark, the steps get those that hold a value of the
// violation, and those near its subjects whose shape the run has not logged while it was healthy.
// One line stands for all of its shape, and for a healthy start.
void choose_log_lines(std::vector<Statement>& statements, const Scenario& scenario,
                      const RunOutcome& outcome);

}  // namespace ballast
