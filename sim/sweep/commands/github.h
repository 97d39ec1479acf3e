// Annotations and the step summary for a sweep that runs in GitHub Actions.
#pragma once

#include <string>

#include "sim/sweep/result.h"

namespace ballast {

// Returns one "::error ..." line for each distinct failure and each failing corpus entry, up to
// GitHub's limit of ten per step.
std::string github_annotations(const SweepResult& result);

// Whether the program runs in GitHub Actions.
bool on_github();

// Appends to the file that GITHUB_STEP_SUMMARY names, if any. A write error is only a warning.
void add_step_summary(const std::string& markdown);

}  // namespace ballast
