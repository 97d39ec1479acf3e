// Detects handlers that never return.
#pragma once

#include <string>

#include "sim/base/time.h"
#include "sim/kernel/handler_watch.h"

namespace ballast {

// A handler that has been running for a long time. A handler usually takes microseconds.
struct StuckHandler {
  RunningHandler handler;
  // Both times count from the first poll that found the handler running. Only the first is the
  // handler's own doing: on a busy machine, it spends most of the second waiting for a CPU.
  Duration cpu_time;
  Duration real_time;
  bool is_announced = false;  // The function that gets the reports may keep a mark here.

  // Returns a text such as "the handler of raft at n2 for event 17 at 1.2 s (seed 7)". Reads the
  // handler's world, so call this only for a handler that is not expected to return.
  std::string description() const;
};

// Starts a thread that watches all worlds of this process. Four times a second the thread calls
// `report` for each handler that has not returned for a second or more.
void watch_for_endless_handlers(void (*report)(StuckHandler&));
// Ends those calls for good. The thread then holds no lock that another needs, so the process may
// fork.
void stop_watching_handlers();

}  // namespace ballast
