// Finds out why clients get no answers, by experiments on copies of the stalled world.
//
// A run usually has several faults in force when it stalls, and most are irrelevant. The diagnosis
// repairs one kind of fault at a time, and keeps the repair if the stall persists. The kinds that
// remain are the cause.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "sim/kernel/world.h"

namespace ballast {

class RequestClasses;
struct RequestClass;

// The kinds of faults that can be in force. If several would each cause a stall alone, the
// diagnosis names the first.
enum class Obstacle : std::uint8_t { cut, crash, pause, disk, timing, link, errors };
constexpr auto enumerators(Obstacle) {
  return std::array<std::string_view, 7>{
      "cut links",      "crashed nodes",    "paused nodes", "disk faults", "slow nodes or clocks",
      "degraded links", "failing endpoints"};
}

// Returns whether a condition of a node is a fault of its disk, its timing or its answers. Returns
// nothing for a change of a client's load, because undoing that would only add requests.
std::optional<Obstacle> obstacle_of(const NodeCondition& c);

// Says which faults keep the clients from getting answers, as found by repairing or omitting them.
struct StallCause {
  enum class Kind : std::uint8_t {
    none,         // No cause was looked for, or none was found.
    transient,    // Answers resume without any repair.
    blocked,      // Answers resume after a repair.
    stuck,        // Answers do not resume, even with every fault repaired.
    after_faults  // All faults have ended, but a rerun without some of them is answered in time.
  };
  Kind kind = Kind::none;
  // For `blocked`, this is a minimal set of obstacles that keeps the stall going.
  std::vector<Obstacle> obstacles = {};
  // For `after_faults`, this is a minimal set of the kinds of faults that bring the stall about.
  std::vector<std::string_view> ended_faults = {};

  friend bool operator==(const StallCause&, const StallCause&) = default;
};

// The evidence for a violation of liveness, quorum_liveness or stable_leader.
struct StallEvidence {
  Time since;  // There has not been enough progress from this time on.
  StallCause diagnosis = {};
  std::vector<NodeId> flushing = {};             // These nodes wait for their disks.
  std::vector<NodeId> damaged = {};              // These nodes cannot start.
  std::vector<ActiveCondition> conditions = {};  // These act on disks, clocks and CPUs.
  bool awaits_leader = false;  // What is missing is a stable leader, and not an answer.
  bool is_livelock = false;    // The healed core was seen to repeat the same states.
};

// Collects the evidence from the world at the time of the violation.
StallEvidence observe_stall(const World& world, Time since);

// The answers that end a stall: those of one class of requests, or by default any.
struct AwaitedAnswer {
  const RequestClasses* classes = nullptr;
  const RequestClass* stuck = nullptr;
  std::set<RequestId> open = {};  // These requests of the stuck class are under way.
};

// Returns the evidence of a stall, with the kinds of faults that keep it going. To find them, it
// repairs faults in copies of the world, and runs each until a client gets an answer, for at most
// `limit` of simulated time and a fixed number of events.
StallEvidence diagnose_stall(const World& world, Time since, Duration limit,
                             const AwaitedAnswer& awaited = {});

class LeaderTimeline;

// Like diagnose_stall(), but a copy has recovered once a node has led the highest term for
// `tenure`.
StallEvidence diagnose_leadership(const World& world, Time since, Duration limit,
                                  const LeaderTimeline& leadership, Duration tenure);

// Continues a copy of the world with another seed, for a multiple of the events of the run so far,
// and returns the time until a client gets an answer. A stall is a livelock only if chance does not
// end it.
std::optional<Duration> answer_with_another_seed(const World& world, std::uint64_t event_multiple,
                                                 const AwaitedAnswer& awaited = {});

// Whether a client gets an answer in a copy of the world without faults, in which these nodes
// restart.
bool answers_after_restart(World world, const std::vector<NodeId>& nodes,
                           const AwaitedAnswer& awaited);

}  // namespace ballast
