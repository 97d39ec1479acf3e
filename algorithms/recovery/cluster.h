// The desired and the observed state of a cluster, and the changes that lead from one to the other.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/flat_map.h"

namespace ballast::recovery {

inline constexpr std::uint32_t max_tasks = 10'000;

// Counts the changes of the cluster.
using Revision = std::uint64_t;
// The name of a task, from 1. A task that is deleted and created again keeps its name.
using TaskId = Id<struct TaskTag, std::uint32_t>;
// Tells apart the tasks, and their volumes, that have had one name: the UID of Kubernetes.
using Identity = std::uint32_t;
// The fencing token of a task. Each assignment raises it, and nothing resets it.
using Attempt = std::uint32_t;

BALLAST_ENUM(Status, pending, copying, running, backing_off, finished, stopped, unknown);

enum class Action : std::uint8_t {
  // The owner:
  join,      // node, zone, spare
  roll_out,  // asks for a restart of every machine in service
  want,      // task, identity (0 deletes the task), megabytes, service, exclusive
  // The controller:
  mark_unknown,   // node
  mark_ready,     // node
  evict,          // node
  mark_unready,   // task
  create_volume,  // task, identity, megabytes
  resize_volume,  // task, megabytes
  delete_volume,  // task, identity (0 for any)
  assign,         // task, node, attempt
  stop,           // task
  release,        // task
  retire,         // node: goes out of service
  admit,          // node: comes into service
  drain,          // node: gets no new requests, because it will restart
  restart,        // node
  resume,         // node: gets requests again
  // An agent:
  boot,  // node, booted
  // A worker:
  report,   // task, attempt, status
  complete  // task, attempt
};
constexpr auto enumerators(Action) {
  return std::array<std::string_view, 21>{
      "join",         "roll_out",      "want",          "mark_unknown",  "mark_ready", "evict",
      "mark_unready", "create_volume", "resize_volume", "delete_volume", "assign",     "stop",
      "release",      "retire",        "admit",         "drain",         "restart",    "resume",
      "boot",         "report",        "complete"};
}

// A write to the cluster: the store's journal record, and the fact that it states.
struct Change {
  Action action = Action::join;
  TaskId task = {};
  NodeId node = {};
  Attempt attempt = 0;
  Identity identity = 0;
  std::uint32_t megabytes = 0;
  std::uint32_t service = 0;
  std::uint32_t zone = 0;
  Status status = Status::pending;
  bool exclusive = false;
  bool spare = false;
  Time booted = {};  // on the machine's monotonic clock

  bool by_owner() const { return action <= Action::want; }
  static constexpr std::string_view name = "cluster_changed";
  static constexpr auto fields =
      Fields{field("action", &Change::action),     field("task", &Change::task),
             field("machine", &Change::node),      field("attempt", &Change::attempt),
             field("identity", &Change::identity), field("megabytes", &Change::megabytes),
             field("service", &Change::service),   field("zone", &Change::zone),
             field("status", &Change::status),     field("exclusive", &Change::exclusive),
             field("spare", &Change::spare),       field("booted", &Change::booted)};
};

// The part that a machine plays in a managed group, which runs another algorithm than worker.
//
//   spare <--retire-- any phase          serving --drain--> draining --restart--> restarting
//     `------admit--> serving               ^-----resume---- starting <----boot-------'
BALLAST_ENUM(Phase, spare, serving, draining, restarting, starting);

struct Machine {
  NodeId node;
  std::uint32_t zone = 0;
  Revision unknown_since = 0;  // 0 while the machine is ready
  Revision last_eviction = 0;
  Phase phase = Phase::serving;
  Revision phase_since = 0;  // 0 if the machine has always been serving
  Revision placed = 0;       // when it last came into service or went out; 0 if it never has
  Revision started = 0;      // when it last came into service, or obeyed a restart
  std::optional<Time> booted = {};
  // The machine last became ready again at this revision. It is 0 if that has never happened.
  Revision last_return = 0;

  bool unknown() const { return unknown_since != 0; }
  bool evicted() const { return unknown() && last_eviction > unknown_since; }
  bool is_available() const { return phase == Phase::serving && !unknown(); }
  // Returns the last revision that may have changed is_available(), or 0 if there is none.
  Revision availability_revision() const {
    return std::max({phase_since, unknown_since, last_return});
  }
  BALLAST_DESCRIBE(Machine, node, zone, unknown_since, last_eviction, phase, phase_since, placed,
                   started, booted, last_return);
};

struct Volume {
  Identity identity = 0;  // 0 for no volume
  std::uint32_t megabytes = 0;
  friend bool operator==(const Volume&, const Volume&) = default;
  BALLAST_DESCRIBE(Volume, identity, megabytes);
};

struct Task {
  TaskId id;
  std::uint32_t service = 0;
  bool exclusive = false;
  Volume wanted;
  Volume volume;
  Volume mounted;  // the volume as the current attempt got it
  NodeId holder;   // has the volume's data; none while the volume is new
  NodeId node;     // has the current attempt
  Attempt attempt = 0;
  Status status = Status::pending;
  bool stopping = false;
  bool complete = false;

  bool needs_copy() const { return volume.megabytes > 0 && holder && holder != node; }
  BALLAST_DESCRIBE(Task, id, service, exclusive, wanted, volume, mounted, holder, node, attempt,
                   status, stopping, complete);
};

// The numbers of machines in a zone.
struct Zone {
  std::uint32_t size = 0;
  std::uint32_t unknown = 0;
};

struct Cluster {
  Revision revision = 0;
  std::vector<Machine> machines;       // consecutive nodes
  std::vector<Task> tasks;             // by name
  std::uint32_t wanted = 0;            // the number of machines that should be in service
  Revision rollout = 0;                // the latest
  FlatMap<std::uint32_t, Zone> zones;  // follows from the machines

  void apply(const Change& change);
  // Both return a blank if the cluster has no such thing.
  Machine machine(NodeId node) const;
  Task task(TaskId id) const;
  // The ready machines from which the task can copy its data.
  std::vector<NodeId> sources(const Task& of) const;
  // How many of the wanted machines are missing from the service, or are not available.
  std::uint32_t vacancies() const;
  std::uint32_t unavailable() const;
  bool awaits_restart(const Machine& machine) const {
    return machine.is_available() && machine.started < rollout;
  }
  static constexpr std::string_view name = "Cluster";
  static constexpr auto fields =
      Fields{field("revision", &Cluster::revision), field("machines", &Cluster::machines),
             field("tasks", &Cluster::tasks), field("wanted", &Cluster::wanted),
             field("rollout", &Cluster::rollout)};
};

// The limits that a controller keeps. It states them at each start, for the checks.
struct Policy {
  Duration monitor_period;
  Duration least_toleration;
  Duration eviction_interval;
  Duration slow_eviction_interval;
  Duration settles_within;  // without the waits for the eviction budget
  std::uint32_t unhealthy_percent = 0;
  std::uint32_t large_zone = 0;

  // The least time between two evictions in the zone; nothing if evictions are suspended.
  std::optional<Duration> budget(const Cluster& cluster, std::uint32_t zone) const;
  BALLAST_DESCRIBE_AS("controller_started", Policy, monitor_period, least_toleration,
                      eviction_interval, slow_eviction_interval, settles_within, unhealthy_percent,
                      large_zone);
};

}  // namespace ballast::recovery
