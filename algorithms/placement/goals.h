// Coverage goals: the situations that a sweep should reach.
#pragma once

#include <array>
#include <cstdint>

#include "sim/protocol/goal.h"

namespace ballast::placement {

enum class DirectoryGoal : std::uint8_t {
  primary_failed_over,
  all_replicas_down,
  replica_moved,
  move_cancelled,
  restarted_during_move,
  stale_copy_ignored,
  shard_split,
  old_directory_fenced
};
inline constexpr std::array<GoalInfo, 8> directory_goals{{
    {"primary_failed_over", "A replica took over from a primary that was marked down."},
    {"all_replicas_down", "A shard had to wait for one of its replicas to return."},
    {"replica_moved", "A learner replaced a working replica."},
    {"move_cancelled", "A new plan had no use for a learner."},
    {"restarted_during_move",
     "The directory restarted or failed over while a shard had a learner."},
    {"stale_copy_ignored", "A copy was reported complete for an epoch that had ended."},
    {"shard_split", "A shard was split."},
    {"old_directory_fenced", "A node of the directory refused an edit with an old token."},
}};

enum class ServerGoal : std::uint8_t {
  stale_route_refused,
  old_primary_fenced,
  request_restarted,
  retry_in_new_epoch,
  write_during_copy
};
inline constexpr std::array<GoalInfo, 5> server_goals{{
    {"stale_route_refused", "A server refused a request that was routed with an older map."},
    {"old_primary_fenced", "A replica ignored a row of an epoch that had ended."},
    {"request_restarted", "The epoch of a shard ended while a request was being replicated."},
    {"retry_in_new_epoch", "A primary recognised an update that an earlier epoch had executed."},
    {"write_during_copy", "A key was updated while its shard had a learner."},
}};

}  // namespace ballast::placement
