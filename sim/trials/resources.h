// The CPUs and the memory that this process may use. In a container they may be a small part of the
// machine.
#pragma once

#include <cstdint>
#include <string>

namespace ballast {

struct Resources {
  std::uint32_t cpus = 1;       // This is at least 1.
  std::uint64_t megabytes = 0;  // A megabyte has 2^20 bytes, as in budget.megabytes.

  // Returns how many runs may go on at once, if each may take this much memory. The result is at
  // least 1. REQUIRES that `megabytes_per_run` is not 0.
  std::uint32_t parallel_runs(std::uint64_t megabytes_per_run) const;
};

// Takes the least of what the machine has, and what the CPU affinity, the control groups and
// `ulimit -v` allow.
Resources available_resources();

// Lowers `resources` to the limits of this process's control groups and of their ancestors, in
// version 1 or 2. A quota of 1.5 CPUs counts as 2. Files that are missing or unreadable set no
// limit. `root` is the folder that holds proc/ and sys/; only a test has another one than "/".
Resources within_control_groups(Resources resources, const std::string& root = "/");

}  // namespace ballast
