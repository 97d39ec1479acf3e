// Checks the names of facts and user events that the triggers and checks of a scenario use.
#pragma once

#include <optional>
#include <string_view>

#include "sim/protocol/notes.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Reports an error if no node can state an event of this name. A program can state any, so then
// only a likely typing error is refused. The sentence begins with `setting`.
bool check_event_name(const Scenario& scenario, std::string_view setting, std::string_view name,
                      Position at, Reader& r);

// Notes each name that only a program could state, and that looks like a typing error.
void note_event_names(const Scenario& scenario, const Notes& notes);

// Returns a warning if a user event that a node has stated was probably meant as a registered fact,
// because the checks of that fact do not hear it. There is none if the scenario itself uses the
// name.
std::optional<Note> lookalike_event_warning(const Scenario& scenario, std::string_view name);

}  // namespace ballast
