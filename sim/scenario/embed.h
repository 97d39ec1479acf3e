// Embeds the files that a scenario names, so that runs and replays depend on the scenario alone.
#pragma once

#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/base/problems.h"
#include "sim/base/value.h"

namespace ballast {

// Replaces the names of files by their content: {"replay": "requests.csv"} as the workload's
// arrivals, {"trace": "trace.jsonl"} in its job model, and {"recorded": "times.csv"} in place of
// any distribution, the YAML files of an algorithm's options, a server's `files`, and the network's
// GraphML file and round trips. Names are relative to the folder of the scenario `file`. An
// untrusted scenario must not read arbitrary files, so they must lie below that folder or below
// `also`. An unreadable file is reported at its name in the scenario; other errors have a line and
// column in the file. Errors quote from a file only if it is a recording, or named as YAML, GraphML
// or round trips. Returns notes on what was skipped or is missing.
std::vector<Note> embed_recordings(Value& scenario, const std::string& file, Problems& problems,
                                   const std::string& also = {});

}  // namespace ballast
