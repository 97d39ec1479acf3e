// The real processes of a program: the one that the simulator has started, and its descendants.
#pragma once

#include <map>
#include <vector>

#include "sim/base/time.h"

namespace ballast::external {

// What a process, a thread or a group of processes is doing.
struct Activity {
  Duration cpu_time;
  bool is_awake = false;  // Some thread runs, or waits for a CPU, a disk or a debugger.
  bool has_ended = false;
  std::map<int, Duration> cpu_time_by_thread = {};  // Only a group has this.
};

struct ProcessGroup {
  int program = 0;  // This process counts even if it has left the group.
  int guard = 0;    // This process leads the group, and is no part of the program.

  Activity activity() const;
  // Returns the ids of the processes that have not ended, beginning with `program`.
  std::vector<int> living() const;
};

}  // namespace ballast::external
