// Detects handlers that never return.
#pragma once

#include <string>

#include "sim/kernel/handler_watch.h"

namespace ballast {

// A handler that has been running for a long time. A handler usually takes microseconds.
struct StuckHandler {
  RunningHandler handler;
  int seconds = 0;  // The handler has run for this long in real time.

  // Returns a text such as "the handler of raft at n2 for event 17 at 1.2 s (seed 7)". Reads the
  // handler's world, so call this only for a handler that is not expected to return.
  std::string description() const;
};

// Starts a thread that watches all worlds of this process. Once a second the thread calls `report`
// for each handler that has not returned for a second or more.
void watch_for_endless_handlers(void (*report)(const StuckHandler&));

}  // namespace ballast
