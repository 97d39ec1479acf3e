// Counts how the assertions and commands of programs and real servers have turned out.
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

// Counts the runs of one command of a test template. A run that has neither passed nor failed was
// killed, or was still under way at the end.
struct CommandTally {
  std::string command;
  std::uint64_t runs = 0;
  std::uint64_t passes = 0;
  std::uint64_t failures = 0;
  std::uint64_t skipped = 0;  // This counts how often a finally_ command was due, but not allowed.
  BALLAST_DESCRIBE(CommandTally, command, runs, passes, failures, skipped);

  // Whether the command has had its turn, and yet has never reached its end.
  bool never_finishes() const { return runs + skipped > 0 && passes + failures == 0; }
};

// Counts the failures that one entry of a scenario's `known_failures` has set aside.
struct KnownFailureTally {
  std::string failure;
  std::uint64_t count = 0;
  BALLAST_DESCRIBE(KnownFailureTally, failure, count);
};

// Each list is sorted by name, so a sum does not depend on the order of the calls of add().
struct ProgramTallies {
  std::vector<AssertionTally> assertions;
  std::vector<CommandTally> commands;
  std::vector<KnownFailureTally> known_failures;
  BALLAST_DESCRIBE(ProgramTallies, assertions, commands, known_failures);

  void add(const AssertionTally& more);
  void add(const CommandTally& more);
  void add(const KnownFailureTally& more);
  void add(const ProgramTallies& more);
};

}  // namespace ballast
