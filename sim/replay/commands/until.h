// `ballast replay --until`: makes one pass, stops it, and shows the nodes at that moment.
#pragma once

#include <optional>
#include <string>

#include "sim/command/arguments.h"
#include "sim/output/files/repro.h"
#include "sim/replay/commands/debugger.h"

namespace ballast {

// Whether the options ask for a stop. Throws UsageError if they do not go together.
bool asks_for_stop(const Arguments& arguments);
bool stops_at_violation(const Arguments& arguments);

// Prints what the options ask for. With a debugger, the run then goes on, and this returns its
// outcome. Otherwise it ends there, and this returns only the exit code. Throws InputError and
// OutputError.
struct StoppedReplay {
  ExitCode exit_code = ExitCode::held;
  std::optional<RunOutcome> outcome = {};
};
StoppedReplay replay_until(const Repro& recorded, const std::string& path,
                           const Arguments& arguments, Debugger* debugger);

}  // namespace ballast
