// The exit codes of the program; 0 means "as expected". The numbers avoid those that shells, ctest,
// git bisect and timeout use themselves.
#pragma once

#include <algorithm>
#include <array>
#include <optional>

#include "sim/scenario/scenario.h"

namespace ballast {

enum class ExitCode {
  held = 0,
  violated = 1,
  inconclusive = 2,
  too_slow = 3,  // a bound of `expect` was missed
  diverged = 4,  // the same run came out differently: not deterministic
  usage = 64,
  invalid_scenario = 65,
  no_input = 66,
  unavailable = 69,  // a picture needs matplotlib
  internal_error = 70,
  cannot_create = 73,
  io_error = 74,
  interrupted = 130,
};

// Combines two codes by priority: 70 > 4 > 1 > 3 > 2 > 0. Any other code ends the command at once.
constexpr ExitCode worse(ExitCode a, ExitCode b) {
  constexpr std::array ranking{ExitCode::held,     ExitCode::inconclusive,
                               ExitCode::too_slow, ExitCode::violated,
                               ExitCode::diverged, ExitCode::internal_error};
  const auto rank = [&](ExitCode code) {
    return std::find(ranking.begin(), ranking.end(), code) - ranking.begin();
  };
  return rank(a) < rank(b) ? b : a;
}

constexpr ExitCode exit_code(Verdict verdict) {
  switch (verdict) {
    case Verdict::held:
      return ExitCode::held;
    case Verdict::violated:
      return ExitCode::violated;
    case Verdict::inconclusive:
      break;
  }
  return ExitCode::inconclusive;
}

// Takes the scenario's `expect` into account. A run that holds against the expectation is
// inconclusive.
inline ExitCode exit_code(const std::optional<ExpectSpec>& expected, Verdict verdict,
                          bool as_expected) {
  if (!expected) return exit_code(verdict);
  if (as_expected) return ExitCode::held;
  return verdict == Verdict::held ? ExitCode::inconclusive : exit_code(verdict);
}

}  // namespace ballast
