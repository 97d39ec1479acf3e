// Records which binaries and libraries a run has used, so that a replay can name those that have
// changed since.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/run/run.h"

namespace ballast {

// Each entry has the name of a file and the hash of its content, as in "libz.so.1
// 0123456789abcdef". The folders are left out, because they differ between machines.
using ProgramFiles = std::set<std::string>;

// Writes the members "program_digest" and "program_files", if the scenario has a program.
void write_program_identity(JsonWriter& w, const Scenario& scenario, const RunOutcome& outcome);

// Returns the paths of those files of a replay that were recorded with another content. A file that
// only one of the runs has read is not among them, because that may follow from their divergence.
std::vector<std::string> changed_program_files(const ProgramFiles& recorded,
                                               const std::vector<std::string>& read);
// Returns the names of the recorded files that a replay has not read with the same content.
std::vector<std::string> unread_program_files(const ProgramFiles& recorded,
                                              const std::vector<std::string>& read);

}  // namespace ballast
