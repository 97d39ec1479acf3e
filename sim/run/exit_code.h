// The exit code that follows from verdicts.
#pragma once

#include <algorithm>
#include <array>

#include "sim/base/errors.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Combines two codes by priority: 70 > 4 > 1 > 3 > 2 > 0. Any other code ends the command at once,
// and so comes before all of them.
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

}  // namespace ballast
