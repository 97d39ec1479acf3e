// Prints the result of `ballast sweep` and `ballast merge`.
#pragma once

#include <string>

#include "sim/command/options.h"
#include "sim/run/exit_code.h"
#include "sim/sweep/result.h"

namespace ballast {

// Prints the result as text or JSON, with annotations in GitHub Actions. Returns the exit code.
ExitCode show_sweep(const SweepResult& result, const std::string& path, Format format, bool quiet,
                    const Painter& paint, const std::string& consent_flags = {}, bool plot = false);

// Summarises one shard. A shard has no verdict.
std::string shard_summary_text(const SweepPart& part, const std::string& result_path);

}  // namespace ballast
