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
struct Hanging {
  RunningHandler handler;
  int polls = 0;
};

void poll_forever(void (*report)(const StuckHandler&)) {
  std::vector<Hanging> known;
  for (;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1000 / polls_per_second));
    std::vector<Hanging> now;
    for (const RunningHandler& handler : HandlerWatch::running()) {
      now.push_back({handler, 1});
      for (const Hanging& before : known) {
        if (before.handler == handler) now.back().polls = before.polls + 1;
      }
    }
    known = std::move(now);
    for (const Hanging& hanging : known) {
      if (hanging.polls % polls_per_second != 0) continue;
      report({hanging.handler, hanging.polls / polls_per_second});
    }
  }
}

}  // namespace

std::string StuckHandler::place() const {
  const World& world = *handler.world;
  return "the handler of " + std::string(world.process(handler.node).algorithm()) + " at " +
         world.name(handler.node) + " for event " + with_commas(handler.event.value) + " at " +
         to_text(world.now()) + " (seed " + std::to_string(world.seed()) + ")";
}

void watch_for_endless_handlers(void (*report)(const StuckHandler&)) {
  std::thread(poll_forever, report).detach();
}

}  // namespace ballast
