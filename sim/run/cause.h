// Defines when two violated runs show the same failure.
#pragma once

#include <string>

#include "sim/run/run.h"

namespace ballast {

// The cause of a failure holds no seed, time, node number or count. A sweep groups its violated
// runs by cause, and shrinking accepts only candidates that show the same cause.
struct Cause {
  std::string algorithms;     // The algorithm of each group, with its mutant if it has one.
  std::string property;       // The first property that was violated.
  std::string code;           // Names the way in which it broke, such as "stale_read".
  std::string quote = {};     // The message of an exception or panic, without its numbers.
  StallCause diagnosis = {};  // If progress has stopped, this says which faults prevent it.

  friend bool operator==(const Cause&, const Cause&) = default;
};

// REQUIRES that the outcome comes from a run of the scenario and holds a violation.
Cause cause_of(const Scenario& scenario, const RunOutcome& outcome);

// Whether a shrunk run with the cause `found` still shows the original failure `wanted`. The causes
// must be equal, except that a linearizability anomaly may become more specific: a non-monotonic
// read becomes a stale read when its write is acknowledged. With `may_become_stale_read`, any
// anomaly in which an operation misses a write, such as a lost write, may also become a stale read.
bool is_same_failure(const Cause& found, const Cause& wanted, bool may_become_stale_read = false);

// Whether the scenario expects a violation, or runs a mutant: an algorithm with a deliberate bug.
bool is_meant_to_fail(const Scenario& scenario);

// Returns a hash of the cause as twelve hexadecimal digits. Shrinking and saving a failure keep
// this id, unless its anomaly changes as is_same_failure() allows. The wording of the violation
// does not affect it.
std::string failure_id(const Cause& cause);

// Returns a key under which shrunk failures are reported as one bug. It holds the cause, with stale
// reads, lost writes and similar anomalies counted as the same. It also says whether the run has a
// restart, a clock fault or an operator's command.
std::string shrunk_signature(const Scenario& shrunk, const RunOutcome& outcome);

}  // namespace ballast
