// Coverage goals: the situations that a sweep should reach.
#pragma once

#include <array>
#include <cstdint>

#include "sim/protocol/goal.h"

namespace ballast::locks {

enum class ServiceGoal : std::uint8_t {
  session_opened,
  sessions_inherited,
  master_deposed,
  old_epoch_refused,
  session_expired
};
inline constexpr std::array<GoalInfo, 5> service_goals{{
    {"session_opened", "A client opened a session (2.8).",
     "no session was opened; it needs a group of lock clients with requests"},
    {"sessions_inherited", "A new master took over open sessions (2.9)."},
    {"master_deposed", "A master found another master's word in the log."},
    {"old_epoch_refused", "A call of an earlier epoch was refused (2.9)."},
    {"session_expired", "A session ended because its lease ran out (2.8)."},
}};

enum class ClientGoal : std::uint8_t {
  jeopardy_survived,
  grace_ran_out,
  told_of_expiry,
  lock_lost,
  waiter_expired
};
inline constexpr std::array<GoalInfo, 5> client_goals{{
    {"jeopardy_survived", "A session in jeopardy became safe again (2.8)."},
    {"grace_ran_out", "A client gave up its session after the grace period (2.8)."},
    {"told_of_expiry", "A client learnt from the master that its session had expired."},
    {"lock_lost", "A session ended while its client held a lock."},
    {"waiter_expired", "A session ended while its client waited for a lock."},
}};

enum class ResourceGoal : std::uint8_t { stale_token_refused, tokens_recovered };
inline constexpr std::array<GoalInfo, 2> resource_goals{{
    {"stale_token_refused", "The resource refused a write with an old token (2.4)."},
    {"tokens_recovered", "The resource restarted with tokens on its disk."},
}};

}  // namespace ballast::locks
