// The messages between the store, the controllers and the workers.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "algorithms/recovery/cluster.h"

namespace ballast::recovery {

// A controller asks for a Snapshot, once in each monitor period.
struct Read {
  std::uint64_t round = 0;
  BALLAST_DESCRIBE(Read, round);
};

// Answers a Read, and announces each change to the controllers.
struct Snapshot {
  Cluster cluster;
  std::uint64_t round = 0;                   // of the Read, if any
  std::vector<std::uint64_t> renewals = {};  // for a Read: the latest number of each machine
  BALLAST_DESCRIBE(Snapshot, cluster, round, renewals);
};

struct AssignedTask {
  Task task;
  std::vector<NodeId> sources = {};  // of its data, if it needs a copy
  BALLAST_DESCRIBE(AssignedTask, task, sources);
};

// The part of the cluster that concerns one machine. Answers a Renew, and announces a controller's
// orders.
struct Assignment {
  Revision revision = 0;
  Machine machine;
  std::vector<AssignedTask> tasks = {};  // by name
  BALLAST_DESCRIBE(Assignment, revision, machine, tasks);
};

struct Write {
  Change change;
  Revision decided_on = 0;  // the store refuses the write in any other revision; 0 for any
  BALLAST_DESCRIBE(Write, change, decided_on);
};

// Also the fact that a worker states when the status changes.
struct AttemptStatus {
  TaskId task;
  Attempt attempt = 0;
  Status status = Status::pending;
  BALLAST_DESCRIBE_AS("attempt_changed", AttemptStatus, task, attempt, status);
};

// Renews the lease of a worker or of an agent.
struct Renew {
  std::uint64_t number = 0;  // grows, also across restarts
  std::vector<AttemptStatus> attempts = {};
  std::optional<Time> booted = {};  // of an agent
  BALLAST_DESCRIBE(Renew, number, attempts, booted);
};

// A task's write to the store. The last effect of a job is its result.
struct Effect {
  TaskId task;
  Attempt attempt = 0;
  bool result = false;
  BALLAST_DESCRIBE(Effect, task, attempt, result);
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
  BALLAST_DESCRIBE(Chunk, task, attempt, receiver, index, bytes, filled);
};

using Message = std::variant<Read, Snapshot, Write, Renew, Effect, Chunk, Assignment>;

}  // namespace ballast::recovery
