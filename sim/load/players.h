// Steps through the requests whose times are fixed in advance, by a script or by a recording.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/load/workload.h"

namespace ballast {

// Yields one client's operations of a script in time order. Times are by that client's clock.
class ScriptPlayer {
 public:
  ScriptPlayer() = default;
  // `client` counts from 0.
  ScriptPlayer(const std::vector<ScriptedOperation>& script, std::uint32_t client);

  // Moves to the first operation at or after `now`.
  void seek(Time now);
  // Returns the next operation and moves past it, or returns null if none is due.
  const ScriptedOperation* take_due(Time now);
  // Returns the delay until the next operation, or nothing at the end of the script.
  std::optional<Duration> next_delay(Time now) const;

 private:
  std::vector<ScriptedOperation> operations_;
  std::size_t next_index_ = 0;
};

// Yields one client's requests of a recording: of n clients, each takes every nth request. The
// recording stays in the workload, so every call must pass the same workload. `elapsed` is the time
// since the start of that workload.
class RecordingPlayer {
 public:
  RecordingPlayer() = default;
  // `client` counts from 0. `service_times` is the result of Replay::service_times().
  RecordingPlayer(std::uint32_t client, SharedList<Duration> service_times);

  // Moves to the first request at or after `elapsed`.
  void seek(const Workload& workload, Duration elapsed);
  bool is_due(const Workload& workload, Duration elapsed) const {
    return next_index_ < workload.recorded_count() && workload.recorded_at(next_index_) <= elapsed;
  }
  // Returns the next request and moves past it. The random command `drawn` supplies whatever was
  // not recorded. REQUIRES is_due().
  Command take(const Workload& workload, const Command& drawn);
  // Returns the delay until the next request, or nothing at the end of the recording.
  std::optional<Duration> next_delay(const Workload& workload, Duration elapsed) const;

 private:
  std::uint32_t client_index_ = 0;
  std::size_t next_index_ = 0;
  SharedList<Duration> sorted_service_times_;
};

}  // namespace ballast
