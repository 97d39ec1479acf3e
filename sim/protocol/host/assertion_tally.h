// Counts the results of the assertions that programs and real servers report.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/describe.h"

namespace ballast {

// The first five are those of Antithesis's SDKs.
//   always                 is true wherever it is reached, and some run of a sweep should reach it
//   always_or_unreachable  is true wherever it is reached
//   sometimes              is true in some run of a sweep
//   reachable              is reached in some run of a sweep
//   unreachable            is never reached
//   never_logs             is a pattern that no line of a log matches; each other line is a pass
BALLAST_ENUM(AssertionKind, always, always_or_unreachable, sometimes, reachable, unreachable,
             never_logs);

// The message and the kind identify an assertion, across processes, nodes and runs.
struct AssertionTally {
  std::string message;
  AssertionKind kind = AssertionKind::always;
  std::string location = {};  // This has the form "bank.go:17", or is empty.
  // An SDK reports only the first pass and the first failure of each process.
  std::uint64_t passes = 0;
  std::uint64_t failures = 0;
  bool declared = false;  // A program has announced the assertion without reaching it.
  BALLAST_DESCRIBE(AssertionTally, message, kind, location, passes, failures, declared);

  // Whether a sweep should reach it. An `always` that nobody has declared is known only once it is
  // reached, so it could never be missed.
  bool is_goal() const {
    return kind == AssertionKind::sometimes || kind == AssertionKind::reachable ||
           (kind == AssertionKind::always && declared);
  }
  std::uint64_t times_reached() const {
    return passes + (kind == AssertionKind::sometimes ? 0 : failures);
  }
};

// Adds to a list that is sorted by message and kind. The sum does not depend on the order of calls.
void add_assertion(std::vector<AssertionTally>& sum, const AssertionTally& more);

}  // namespace ballast
