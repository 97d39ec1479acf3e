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

// In GitHub Actions, prints one "::error ..." line for each distinct failure and each failing
// corpus entry, up to GitHub's limit of ten per step. Returns false if stdout cannot be written.
bool print_github_annotations(const SweepResult& result);

// Appends to the file that GITHUB_STEP_SUMMARY names, if any. A write error is only a warning.
void add_step_summary(const std::string& markdown);

}  // namespace ballast
