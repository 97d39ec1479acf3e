#include "sim/run/watchdog.h"

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "sim/base/text.h"
#include "sim/kernel/world.h"

namespace ballast {
namespace {

// The running time of a handler is counted in polls, so it is accurate to a quarter of a second.
constexpr int polls_per_second = 4;

// A handler, and the number of consecutive polls that found it running.
struct WatchedHandler {
  RunningHandler handler;
  int polls = 0;
};

void poll_forever(void (*report)(const StuckHandler&)) {
  std::vector<WatchedHandler> running;
  for (;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1000 / polls_per_second));
    std::vector<WatchedHandler> still_running;
    for (const RunningHandler& handler : HandlerWatch::running()) {
      still_running.push_back({handler, 1});
      for (const WatchedHandler& before : running) {
        if (before.handler == handler) still_running.back().polls = before.polls + 1;
      }
    }
    running = std::move(still_running);
    for (const WatchedHandler& watched : running) {
      if (watched.polls % polls_per_second != 0) continue;
      report({watched.handler, watched.polls / polls_per_second});
    }
  }
}

}  // namespace

std::string StuckHandler::description() const {
  const World& world = *handler.world;
  return "the handler of " + std::string(world.process(handler.node).algorithm()) + " at " +
         world.name(handler.node) + " for event " + with_commas(handler.event.value) + " at " +
         to_text(world.now()) + " (seed " + std::to_string(world.seed()) + ")";
}

void watch_for_endless_handlers(void (*report)(const StuckHandler&)) {
  std::thread(poll_forever, report).detach();
}

}  // namespace ballast
