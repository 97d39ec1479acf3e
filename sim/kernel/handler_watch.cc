#include "sim/kernel/handler_watch.h"

#include <pthread.h>

#include <algorithm>
#include <mutex>

namespace ballast {
namespace {

struct Watched {
  std::mutex mutex;
  std::vector<const HandlerWatch*> all;
  std::uint64_t last_world_number = 0;
};

// Never destroyed, because threads may outlive main().
Watched& watched() {
  static Watched* const all = new Watched;
  return *all;
}

}  // namespace

void HandlerWatch::watch(const World& world) {
  Watched& known = watched();
  const std::scoped_lock lock(known.mutex);
  if (world_ == nullptr) {
    known.all.push_back(this);
    world_number_ = ++known.last_world_number;
  }
  world_ = &world;
  pthread_getcpuclockid(pthread_self(), &cpu_clock_);
}

HandlerWatch::~HandlerWatch() {
  if (world_ == nullptr) return;
  Watched& known = watched();
  const std::scoped_lock lock(known.mutex);
  known.all.erase(std::find(known.all.begin(), known.all.end(), this));
}

std::vector<RunningHandler> HandlerWatch::running() {
  Watched& known = watched();
  const std::scoped_lock lock(known.mutex);
  std::vector<RunningHandler> found;
  for (const HandlerWatch* watch : known.all) {
    const NodeId node{watch->node_.load(std::memory_order_relaxed)};
    const EventId event{watch->event_.load(std::memory_order_relaxed)};
    if (node)
      found.push_back({watch->world_, watch->world_number_, node, event, watch->cpu_clock_});
  }
  return found;
}

}  // namespace ballast
