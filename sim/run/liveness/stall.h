// The evidence of a stall, and experiments on copies of the stalled world. sim/explain/stalls.cc
// makes the diagnosis.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "sim/kernel/world.h"
#include "sim/run/liveness/request_classes.h"

namespace ballast {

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
  bool is_livelock = false;  // The healed core was seen to repeat the same states.
  // If this is set, a leader that stays in office for so long is missing, and not an answer.
  std::optional<Duration> awaited_tenure = {};
  std::optional<RequestClass> stuck = {};  // Only these requests lack their answers.
  // A diagnosis needs one of these two. Either faults still stand, and a repair that helps shows
  // that within this time, or they have all ended.
  std::optional<Duration> time_to_recover = {};
  std::optional<Time> faults_ended_at = {};
};

// Collects the evidence from the world at the time of the violation.
StallEvidence observe_stall(const World& world, Time since,
                            std::optional<Duration> time_to_recover = {});

// The answers that end a stall: those of one class of requests, or by default any.
struct AwaitedAnswer {
  const RequestClasses* classes = nullptr;
  const RequestClass* stuck = nullptr;
  std::set<RequestId> open = {};  // These requests of the stuck class are under way.
};
AwaitedAnswer awaited_answer(const RequestClasses& classes, const RequestClass* stuck,
                             const HistoryRecorder& history);

// An experiment stops after this many events, because livelocked nodes would keep it busy.
inline constexpr std::uint64_t events_per_experiment = 40'000;

// Runs the world until a client gets an answer, and returns the time of the answer.
std::optional<Time> next_answer(World world, Time end, const AwaitedAnswer& awaited,
                                std::uint64_t events = events_per_experiment);
// Ends all faults of this kind, and returns whether there were any.
bool repair(Obstacle obstacle, World& world);

}  // namespace ballast
