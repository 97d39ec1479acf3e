// The handler that each booted world is executing, for a watchdog on another thread. A handler that
// never returns is the only bug that its own thread cannot report.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <vector>

#include "sim/base/ids.h"

namespace ballast {

class World;

// Identifies a running handler. The handler's thread keeps the world alive.
struct RunningHandler {
  const World* world = nullptr;
  // The runs of a sweep may all have their world at one address, and a slow handler at one event.
  std::uint64_t world_number = 0;
  NodeId node;
  EventId event;
  clockid_t cpu_clock = {};  // This clock counts the CPU time of the handler's thread.
  friend bool operator==(const RunningHandler&, const RunningHandler&) = default;
};

// A member of World. Entering and leaving a handler costs two plain stores each.
class HandlerWatch {
 public:
  HandlerWatch() = default;
  // A copy of a world is watched once it is booted or observed.
  HandlerWatch(const HandlerWatch&) {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it copies nothing
  HandlerWatch& operator=(const HandlerWatch&) { return *this; }
  ~HandlerWatch();

  // REQUIRES that the calling thread is the one that runs the handlers.
  void watch(const World& world);
  void enter(NodeId node, EventId event) {
    event_.store(event.value, std::memory_order_relaxed);
    node_.store(node.value, std::memory_order_relaxed);
  }
  void leave() { node_.store(0, std::memory_order_relaxed); }

  // The handlers running on all threads. A world may be destroyed as soon as this returns, so
  // dereference only the world of a handler that hangs.
  static std::vector<RunningHandler> running();

 private:
  const World* world_ = nullptr;
  std::uint64_t world_number_ = 0;
  clockid_t cpu_clock_ = {};
  std::atomic<std::uint64_t> event_{0};
  std::atomic<std::uint32_t> node_{0};
};

}  // namespace ballast
