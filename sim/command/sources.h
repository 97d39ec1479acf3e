// Loads a run that the command line names.
#pragma once

#include <optional>
#include <string>

#include "sim/command/arguments.h"
#include "sim/command/exit_code.h"
#include "sim/output/files/repro.h"
#include "sim/output/page/page.h"

namespace ballast {

// A run given as a result directory, a repro.json, a scenario, or FILE@SEED.
struct NamedRun {
  Scenario scenario;
  std::optional<Repro> repro;  // set if the expected outcome is known
};
// Reads --recordings and --program. Throws InputError.
NamedRun find_run(const std::string& path, const Arguments& arguments);

// Repeats the run that `path` names, for a page; see page_run_around().
PageRun page_run_of(const NamedRun& given, const std::string& path, EventId event = {});

}  // namespace ballast
