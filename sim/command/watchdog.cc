#include "sim/command/watchdog.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "sim/base/text.h"
#include "sim/kernel/world.h"

namespace ballast {
namespace {

using namespace literals;

// Real time is counted in polls, so the time for which the whole process is stopped does not count.
constexpr Duration poll_interval = 250_ms;

// Returns 0 if the thread has ended.
Duration cpu_time_of(const RunningHandler& handler) {
  timespec time{};
  clock_gettime(handler.cpu_clock, &time);
  return 1_s * time.tv_sec + Duration{time.tv_nsec};
}

struct WatchedHandler {
  StuckHandler stuck;
  Duration first_cpu_time;
};

// The thread allocates memory only while it starts and while it polls. A fork at such a time could
// leave the child with a locked allocator.
std::atomic<bool> is_starting = false;
std::mutex polling;

void poll_forever(void (*report)(StuckHandler&)) {
  is_starting = false;
  is_starting.notify_all();
  std::vector<WatchedHandler> running;
  for (;;) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(poll_interval.ns));
    const std::scoped_lock lock(polling);
    const std::vector<WatchedHandler> before = std::exchange(running, {});
    for (const RunningHandler& handler : HandlerWatch::running()) {
      const auto known = std::ranges::find_if(
          before, [&](const WatchedHandler& each) { return each.stuck.handler == handler; });
      if (known == before.end()) {
        running.push_back({{handler, {}, {}}, cpu_time_of(handler)});
        continue;
      }
      StuckHandler& stuck = running.emplace_back(*known).stuck;
      stuck.cpu_time = cpu_time_of(handler) - known->first_cpu_time;
      stuck.real_time += poll_interval;
      if (stuck.real_time >= 1_s) report(stuck);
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

void watch_for_endless_handlers(void (*report)(StuckHandler&)) {
  is_starting = true;
  std::thread(poll_forever, report).detach();
}

void stop_watching_handlers() {
  is_starting.wait(true);
  polling.lock();
}

}  // namespace ballast
