// Detects changes to the trace and the history in the directory of a run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ballast {

struct Altered {
  std::string file;  // "trace.jsonl"
  std::uint64_t line =
      0;  // the first that differs, from 1; 0 if an older format prevents the comparison
};

// Records the run again in a temporary directory and compares the files line by line. Skips missing
// files, and skips everything if the scenario is unreadable. Throws OutputError.
std::vector<Altered> find_altered(const std::string& directory);

}  // namespace ballast
