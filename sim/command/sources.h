// Loads a run that the command line names.
#pragma once

#include <optional>
#include <string>

#include "sim/command/arguments.h"
#include "sim/output/files/repro.h"
#include "sim/output/files/results.h"
#include "sim/output/page/page.h"
#include "sim/run/exit_code.h"

namespace ballast {

// Returns the path at which a recorded run lies now, and tells the user if a newer result has
// moved it; see earlier.h. With `needs_failure`, a directory whose run is not violated stands for
// its last earlier one that was.
std::string follow_to_earlier(const std::string& path, bool needs_failure = false);
// Tells the user where a committed directory has kept the previous result, if it has.
void mention_previous(const ResultDirectory& directory);

// A run given as a result directory, a repro.json, a scenario, or FILE@SEED.
struct NamedRun {
  Scenario scenario;
  std::optional<Repro> repro;      // set if the expected outcome is known
  std::vector<Note> replacements;  // See StoredDocument.
};
// Reads --recordings and --program. Throws InputError.
// Each of the `changes` is an assignment as for --set.
NamedRun find_run(const std::string& path, const Arguments& arguments,
                  const std::vector<std::string>& changes = {});

// Repeats the run that `path` names, for a page; see page_run_around().
PageRun page_run_of(const NamedRun& given, const std::string& path, EventId event = {});

}  // namespace ballast
