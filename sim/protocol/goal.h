// Coverage goals: situations that a sweep should reach before its verdict is trusted.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "sim/protocol/request.h"

namespace ballast {

// A goal such as "a vote was refused because of a stale log". An algorithm lists its goals in
// P::goals, in the order of its goal enumeration, and reports them with Step::reach().
struct GoalInfo {
  std::string_view name;
  std::string_view doc;  // as a sentence
  // If this is set, the goal is the algorithm's basic work. A run that misses it has given the
  // algorithm nothing to do and is inconclusive; the text says so, and what to change.
  std::string_view if_idle = {};
  // A sweep whose workload lacks this operation is not expected to reach the goal.
  std::optional<Operation> needs = {};
};

constexpr std::size_t max_goals = 64;

}  // namespace ballast
