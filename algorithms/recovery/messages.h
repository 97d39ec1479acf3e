// The messages between the store, the controllers and the workers.
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/recovery/cluster.h"

namespace ballast::recovery {

// A controller asks for a Snapshot, once in each monitor period.
struct Read {
  std::uint64_t round = 0;
  static constexpr std::string_view name = "Read";
  static constexpr auto fields = Fields{field("round", &Read::round)};
};

// Answers a Read or a Renew, and announces each change.
struct Snapshot {
  Cluster cluster;
  std::uint64_t round = 0;                   // of the Read, if any
  std::vector<std::uint64_t> renewals = {};  // for a Read: the latest number of each machine
  static constexpr std::string_view name = "Snapshot";
  static constexpr auto fields =
      Fields{field("cluster", &Snapshot::cluster), field("round", &Snapshot::round),
             field("renewals", &Snapshot::renewals)};
};

struct Write {
  Change change;
  Revision decided_on = 0;  // the store refuses the write in any other revision; 0 for any
  static constexpr std::string_view name = "Write";
  static constexpr auto fields =
      Fields{field("change", &Write::change), field("decided_on", &Write::decided_on)};
};

// Also the fact that a worker states when the status changes.
struct AttemptStatus {
  TaskId task;
  Attempt attempt = 0;
  Status status = Status::pending;
  static constexpr std::string_view name = "attempt_changed";
  static constexpr auto fields =
      Fields{field("task", &AttemptStatus::task), field("attempt", &AttemptStatus::attempt),
             field("status", &AttemptStatus::status)};
};

// Renews the lease of a worker.
struct Renew {
  std::uint64_t number = 0;  // grows, also across restarts
  std::vector<AttemptStatus> attempts = {};
  static constexpr std::string_view name = "Renew";
  static constexpr auto fields =
      Fields{field("number", &Renew::number), field("attempts", &Renew::attempts)};
};

// A task's write to the store. The last effect of a job is its result.
struct Effect {
  TaskId task;
  Attempt attempt = 0;
  bool result = false;
  static constexpr std::string_view name = "Effect";
  static constexpr auto fields =
      Fields{field("task", &Effect::task), field("attempt", &Effect::attempt),
             field("result", &Effect::result)};
};

// Asks a worker for one part of a volume or, with `filled`, delivers it.
struct Chunk {
  static constexpr std::uint32_t per_volume = 64;
  TaskId task;
  Attempt attempt = 0;
  NodeId receiver;
  std::uint32_t index = 0;
  std::uint64_t bytes = 0;
  bool filled = false;
  static constexpr std::string_view name = "Chunk";
  static constexpr auto fields =
      Fields{field("task", &Chunk::task),         field("attempt", &Chunk::attempt),
             field("receiver", &Chunk::receiver), field("index", &Chunk::index),
             field("bytes", &Chunk::bytes),       field("filled", &Chunk::filled)};
};

using Message = std::variant<Read, Snapshot, Write, Renew, Effect, Chunk>;

}  // namespace ballast::recovery
