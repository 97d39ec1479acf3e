// Annotations and the step summary for a sweep that runs in GitHub Actions.
#pragma once

#include <string>

#include "sim/sweep/result.h"

namespace ballast {

// In GitHub Actions, prints one "::error ..." line for each distinct failure and each failing
// corpus entry, up to GitHub's limit of ten per step. Returns false if stdout cannot be written.
bool print_github_annotations(const SweepResult& result);

// Appends to the file that GITHUB_STEP_SUMMARY names, if any. A write error is only a warning.
void add_step_summary(const std::string& markdown);

}  // namespace ballast
