// Prints the result of `ballast sweep` and `ballast merge`.
#pragma once

#include <string>

#include "sim/command/exit_code.h"
#include "sim/command/options.h"
#include "sim/sweep/result.h"

namespace ballast {

// Returns the worst code among the files, the corpus and the checks of the sweep itself. Unlike
// SweepResult::verdict(), it counts an expected violation as a success.
ExitCode exit_code(const SweepResult& result);

// Prints the result as text or JSON, with annotations in GitHub Actions. Returns the exit code.
ExitCode show_sweep(const SweepResult& result, const std::string& path, Format format, bool quiet,
                    const Painter& paint, const std::string& consent_flags = {}, bool plot = false);

// Summarises one shard. A shard has no verdict.
std::string shard_summary_text(const SweepPart& part, const std::string& result_path);

}  // namespace ballast
