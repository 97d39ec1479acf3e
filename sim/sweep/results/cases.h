// Judges a sweep as a list of test cases. The exit code is that of the worst case, and junit.xml
// lists them all, so the two cannot disagree.
#pragma once

#include <string>
#include <vector>

#include "sim/run/exit_code.h"
#include "sim/sweep/result.h"

namespace ballast {

// A case is an entry of the corpus, a cell, or a demand on the whole sweep that it has missed.
struct SweepCase {
  std::string group;
  std::string name;
  ExitCode code = ExitCode::held;
  std::string message = {};  // This says in one line why the case does not pass, or is skipped.
  std::string details = {};
  bool is_skipped = false;
  bool is_corpus_entry = false;     // Its name is then its file; otherwise its group is.
  bool has_new_violations = false;  // SweepTotals::kinds tells more about them.
};

std::vector<SweepCase> cases_of(const SweepResult& result);
ExitCode exit_code(const SweepResult& result);

// Returns the words that follow a headline whose first word alone would mislead about the exit
// code, such as "as expected". It is empty if there is no need.
std::string standing_of(const SweepResult& result);

}  // namespace ballast
